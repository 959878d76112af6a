package reconcile

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/operate/rollout"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

type withNodeConfig struct {
	threeNodes
	content []byte
}

func (p withNodeConfig) NodeConfig(context.Context, *clusterdir.Run, clusterdir.Node) ([]byte, error) {
	return p.content, nil
}

func TestNodeConfigThatIsOnTrialDoesNotCountAsApplied(t *testing.T) {
	content := []byte("new")
	u := newUp(t, "alice")
	u.Provider = withNodeConfig{content: content}
	v := viewOf(operator.ServerActive, operator.ServerStandby, operator.ServerStandby)
	for _, n := range v.Nodes {
		n.Status.ConfigDigest = node.Digest(content)
	}
	v.Nodes[0].Status.Notices = []string{node.ReloadNotice}
	if got := clusterdir.List(must.Get(comparison.WithOtherConfig(t.Context(), u.Run, v))); got != "a" {
		t.Errorf("the outdated nodes are %q", got)
	}
}

func TestOnlyABusyNodeIsAskedAgainUntilTheTimeout(t *testing.T) {
	for _, c := range []struct {
		code     operator.Code
		lasts    time.Duration
		succeeds bool
	}{
		{operator.Busy, 30 * time.Second, true},
		{operator.Busy, time.Hour, false},
		{operator.Refused, time.Second, false},
		{operator.Failed, time.Second, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			u := newUp(t, "alice")
			u.Options.Timeout = time.Minute
			began := time.Now()
			err := u.retryWhileBusy(t.Context(), func() error {
				change := nodeops.Change{Node: &nodeclient.Node{Address: "a"}}
				if time.Since(began) < c.lasts {
					change.Err = operator.Errorf(c.code, "", "not now")
				}
				return u.finishChanges(t.Context(), nil, []nodeops.Change{change})
			})
			if (err == nil) != c.succeeds {
				t.Errorf("%+v: got %v", c, err)
			}
		})
	}
}

type withoutVariables struct{ clusterdir.Access }

func (withoutVariables) Environment(bool) ([]string, error) { return nil, nil }

func TestScriptOfARolloutRunsInTheDirectoryWithoutTheShellsToken(t *testing.T) {
	t.Setenv("VAULT_TOKEN", "of another cluster")
	t.Setenv("AWS_PROFILE", "prod")
	var output strings.Builder
	u := newUp(t, "alice")
	u.Access = withoutVariables{}
	u.Output = &output
	u.write(t, "add.sh", `echo "$STRONGROOM_SIZE $AWS_PROFILE [$VAULT_TOKEN]"`)
	var r rollout.Rollout
	r.ReplaceWith(rollout.Replacement{Add: "sh add.sh"}, u.runScript)
	must.NoError(t, r.Add(t.Context(), 4))
	if got := output.String(); got != "4 prod []\n" {
		t.Errorf("the script has printed %q", got)
	}
}
