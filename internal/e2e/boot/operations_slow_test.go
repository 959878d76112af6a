//go:build boot && slow

package boot

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/diagnose"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const snapshotBlock = `snapshot {
  recipients = ["age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75"]
  role       = "` + agentRole + `"
  sink "file" {}
}
`

// useEachOperation runs each operation once, so that every sandbox and AppArmor profile is seen to allow it. The node has
// a seal that needs nobody, and config as its node.hcl. Its server is empty at the end.
func (a admin) useEachOperation(t *testing.T, node *imagelab.Node, server *vault.Client, config string) {
	awaitFailing := func(t *testing.T, id string) {
		awaitReport(t, node, "a report in which "+id+" fails", func(d *report.Document) bool {
			return d.HostVerdict() == check.Pass && controlOf(t, d, id).Outcome == control.Fail
		})
	}
	t.Run("status and logs", func(t *testing.T) { a.requireGateLog(t, "PASS") })
	t.Run("support", func(t *testing.T) {
		var bundle strings.Builder
		result, err := nodeclient.Call[diagnose.SupportResult](t.Context(), a.nodes[0], operator.Support, nil, collectIn(&bundle))
		if err != nil || len(result.Problems) > 0 || !strings.Contains(bundle.String(), `"report.json"`) {
			t.Errorf("%d bytes, %+v, %v", bundle.Len(), result, err)
		}
	})
	t.Run("probe", func(t *testing.T) {
		probe, err := nodeclient.Call[diagnose.ProbeResult](t.Context(), a.nodes[0], operator.Probe, nil, nodeclient.Options{})
		must.NoError(t, err)
		if !slices.ContainsFunc(probe.Attempts, func(a diagnose.Attempt) bool { return a.Step == "tls" && a.Problem == "" }) {
			t.Errorf("no handshake has succeeded: %+v", probe)
		}
	})
	t.Run("snapshot", func(t *testing.T) {
		if _, result, err := a.Snapshot(t.Context(), a.nodes); err != nil || !result.Sinks[0].Stored {
			t.Errorf("%+v, %v", result, err)
		}
	})
	t.Run("reload", func(t *testing.T) {
		a.turn(t, operator.Reload, func(messages.StopParameters) any {
			return messages.ReloadParameters{Content: []byte(config + "# sent\n")}
		})
	})
	t.Run("generate-root", func(t *testing.T) {
		a.turn(t, operator.Recover, func(stop messages.StopParameters) any {
			return messages.RecoverParameters{StopParameters: stop, Action: messages.GenerateRoot}
		})
		awaitFailing(t, "generate-root-closed")
	})
	t.Run("recovery mode", func(t *testing.T) {
		must.NoError(t, server.Sys().SealWithContext(t.Context()))
		eventually.True(t, "the node has recorded the seal", answerTimeout, func() bool { return a.survey(t).Result.SealHeld })
		requireChanged(t, a.recover(t, nodeops.Request{Action: messages.RecoveryMode}))
		awaitFailing(t, "recovery-mode-off")
		_, err := server.Sys().GenerateRecoveryOperationTokenStatusWithContext(t.Context())
		must.NoError(t, err)
	})
	t.Run("undo keeps the seal", func(t *testing.T) {
		undone := a.recover(t, nodeops.Request{Action: messages.Undo, Keep: a.nodes[0].Address})
		if !strings.Contains(fmt.Sprint(undone.Err), "start the server: the server is held") {
			t.Errorf("got %v, want only the start to fail", undone.Err)
		}
	})
	t.Run("restart lifts the seal", func(t *testing.T) {
		changes, err := a.InTurn(t.Context(), a.nodes, nodeops.Turn{Operation: operator.Restart, RiskQuorum: true, LiftsSeal: true})
		must.NoError(t, err)
		requireChanged(t, changes...)
		await(t, node, "the data", answerTimeout, func(ctx context.Context) error {
			_, err := server.KVv1("load").Get(ctx, "entry/0")
			return err
		})
	})
	t.Run("reset", func(t *testing.T) {
		requireChanged(t, a.Reset(t.Context(), a.survey(t), messages.ResetParameters{Abandon: true}))
		if initialized, err := server.Sys().InitStatusWithContext(t.Context()); err != nil || initialized {
			t.Errorf("initialised: %t, %v", initialized, err)
		}
	})
}

// recover plans and executes a recovery, as soon as the node sees no active node any more.
func (a admin) recover(t *testing.T, request nodeops.Request) nodeops.Change {
	t.Helper()
	var plan nodeops.Plan
	eventually.Succeeds(t, "a recovery can be planned", answerTimeout, func() (err error) {
		plan, err = nodeops.NewPlan(nodeops.SurveyAll(t.Context(), a.nodes, messages.SurveyParameters{Raft: true}), request)
		return err
	})
	return a.Recover(t.Context(), plan)[0]
}
