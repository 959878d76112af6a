//go:build boot && slow

package boot

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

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
	"github.com/strongroom/strongroom/internal/testkit/vmcluster"
)

// TestBootOperations runs each operation once on one node, so that every sandbox and AppArmor profile is seen to allow it.
func TestBootOperations(t *testing.T) {
	c := newCluster(t, vmcluster.ClusterOptions{Nodes: 1, Seal: vmcluster.SealTransit, Operator: true, Blocks: []string{`snapshot {
  recipients = ["age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75"]
  role       = "` + vmcluster.AgentRole + `"
  sink "file" {}
}
`}})
	bringUp(t, c)
	ctx, a, server := t.Context(), adminOf(t, c), clientOf(t, c, "node-1")
	turn := func(t *testing.T, operation string, parameters func(messages.StopParameters) any) {
		changes, err := a.InTurn(ctx, a.nodes, nodeops.Turn{Operation: operation, RiskQuorum: true, Parameters: parameters})
		if err != nil {
			t.Fatal(err)
		}
		requireChanged(t, changes...)
	}
	// reports waits until the node passes, and the control fails.
	reports := func(t *testing.T, id string) {
		eventually.Succeeds(t, "the report shows "+id, 2*time.Minute, func() error {
			time.Sleep(a.Pace)
			d, _, err := c.Node("node-1").Report(ctx)
			if err == nil && (d.HostVerdict() != check.Pass || !slices.ContainsFunc(d.Controls, func(c report.Control) bool {
				return c.ID == id && c.Outcome == control.Fail
			})) {
				err = errors.New("it does not; unsafe: " + strings.Join(d.Unsafe().IDs(), ", "))
			}
			return err
		})
	}
	t.Run("status, logs, support and probe", func(t *testing.T) { requireDiagnosis(t, ctx, a.nodes[0], "PASS") })
	t.Run("snapshot", func(t *testing.T) {
		policy, err := server.Sys().GetPolicyWithContext(ctx, "strongroom-agent")
		if err == nil {
			err = server.Sys().PutPolicyWithContext(ctx, "strongroom-agent", policy+`path "sys/storage/raft/snapshot" { capabilities = ["read"] }`)
		}
		if err != nil {
			t.Fatal(err)
		}
		if _, result, err := a.Snapshot(ctx, a.nodes); err != nil || !result.Sinks[0].Stored {
			t.Errorf("%+v, %v", result, err)
		}
	})
	t.Run("reload", func(t *testing.T) {
		m, _ := c.Member("node-1")
		config := imagelab.IdentityOf(m.Lease(), c.Services(), slices.Concat(c.Blocks(), []string{"# sent\n"})...).Config()
		turn(t, operator.Reload, func(messages.StopParameters) any { return messages.ReloadParameters{Content: []byte(config)} })
	})
	t.Run("generate-root", func(t *testing.T) {
		turn(t, operator.Recover, func(stop messages.StopParameters) any {
			return messages.RecoverParameters{StopParameters: stop, Action: messages.GenerateRoot}
		})
		reports(t, "generate-root-closed")
	})
	t.Run("recovery mode", func(t *testing.T) {
		if err := server.Sys().SealWithContext(ctx); err != nil {
			t.Fatal(err)
		}
		a.recover(t, ctx, a.nodes, nodeops.Request{Action: messages.RecoveryMode})
		reports(t, "recovery-mode-off")
		if _, err := server.Sys().GenerateRecoveryOperationTokenStatusWithContext(ctx); err != nil {
			t.Error(err)
		}
	})
	t.Run("undo", func(t *testing.T) {
		a.recover(t, ctx, a.nodes, nodeops.Request{Action: messages.Undo, Keep: a.nodes[0].Address})
	})
	t.Run("reset", func(t *testing.T) {
		m := nodeops.SurveyAll(ctx, a.nodes, messages.SurveyParameters{})[0]
		requireChanged(t, a.Reset(ctx, m, messages.ResetParameters{Abandon: true}))
		if initialized, err := server.Sys().InitStatusWithContext(ctx); err != nil || initialized {
			t.Errorf("initialised: %t, %v", initialized, err)
		}
	})
	requireUndisturbed(t, c.Node("node-1"), "vault")
}

// requireDiagnosis asks a node for all that a reader may see. The log of its gate must contain a text.
func requireDiagnosis(t *testing.T, ctx context.Context, n *nodeclient.Node, text string) {
	t.Helper()
	requireGateLog(t, ctx, n, text)
	var log strings.Builder
	collect := nodeclient.Options{Item: func(item json.RawMessage) error { log.Write(item); return nil }, Data: &log}
	if support, err := nodeclient.Call[diagnose.SupportResult](ctx, n, operator.Support, nil, collect); err != nil ||
		len(support.Problems) > 0 || !strings.Contains(log.String(), `"report.json"`) {
		t.Errorf("support: %d bytes, %+v, %v", log.Len(), support, err)
	}
	probe, err := nodeclient.Call[diagnose.ProbeResult](ctx, n, operator.Probe, nil, nodeclient.Options{})
	if err != nil || !slices.ContainsFunc(probe.Attempts, func(a diagnose.Attempt) bool { return a.Step == "tls" && a.Problem == "" }) {
		t.Errorf("probe: %+v, %v", probe, err)
	}
}
