package nodeops_test

import (
	"context"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/slotstate"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
)

func TestOutcomeOfATrialIsReadFromTheSurveys(t *testing.T) {
	image := slotstate.Image{RootHash: "new"}
	survey := func(id, boot, running string, c cluster.Condition, state slotstate.State) messages.Survey {
		return messages.Survey{Node: operator.Node{NodeID: id, BootID: boot}, Condition: c,
			Slots: &operator.Slots{Running: running, State: state}}
	}
	var (
		armed      = slotstate.State{Staged: &image, Trial: &slotstate.Trial{Image: image}}
		staged     = survey("n", "boot-1", "old", cluster.Standby, slotstate.State{Staged: &image})
		withoutVar = survey(operator.NoNodeID, "boot-2", "new", cluster.Down, slotstate.State{})
		onTrial    = survey("n", "boot-2", "new", cluster.Down, armed)
		starting   = survey("n", "boot-2", "new", cluster.Down, slotstate.State{NewestServer: "1.21.1"})
		serving    = survey("n", "boot-2", "new", cluster.Standby, slotstate.State{NewestServer: "1.21.1"})
		returning  = survey(operator.NoNodeID, "boot-3", "old", cluster.Down, slotstate.State{})
		unrecorded = survey("n", "boot-3", "old", cluster.Down, armed)
		fallenBack = survey("n", "boot-3", "old", cluster.Down, slotstate.State{Failed: []slotstate.Failure{{Image: image, Reason: "why"}}})
		unarmed    = survey("n", "boot-2", "old", cluster.Standby, slotstate.State{Staged: &image})
	)
	site := operatortest.NewSite(t)
	for _, tt := range []struct {
		want    string
		surveys []messages.Survey // the last one lasts
	}{
		{"upgraded, and permanent", []messages.Survey{staged, staged, withoutVar, onTrial, starting, serving}},
		{"): why", []messages.Survey{staged, withoutVar, onTrial, returning, unrecorded, fallenBack}},
		{"): why", []messages.Survey{withoutVar, onTrial, fallenBack}}, // an earlier run has rebooted the node
		{"rebooted without starting the trial", []messages.Survey{staged, unarmed}},
		{"not known yet", []messages.Survey{staged, onTrial}},
		{"the image is permanent, because", []messages.Survey{staged, starting}},
	} {
		var asked atomic.Int32
		n := site.Start("n", worker.Handlers{
			operator.Survey: func(context.Context, *worker.Call) (any, error) {
				// A turn begins with two surveys.
				return tt.surveys[min(max(int(asked.Add(1))-2, 0), len(tt.surveys)-1)], nil
			},
			operator.Upgrade: func(context.Context, *worker.Call) (any, error) { return messages.Outcome{}, nil },
		})
		r := nodeops.Runner{Progress: func(*nodeclient.Node, string) {}, Wait: time.Minute}
		if last := tt.surveys[len(tt.surveys)-1]; last.Slots.Running == "new" && last.Condition == cluster.Down {
			r.Wait = 0
		}
		var u nodeops.Upgrade
		u.Image.Image = image
		changes, err := r.Activate(t.Context(), []*nodeclient.Node{site.Client(n, operator.Operator)}, u)
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(changes[0].Result.Summary, hints.Text(hints.Render(changes[0].Err), hints.Of(changes[0].Err))); !strings.Contains(got, tt.want) {
			t.Errorf("got %q, want %q", got, tt.want)
		}
	}
}

func TestSecondRunKeepsAnImageWhoseServerIsDownFromTheNodesThatServe(t *testing.T) {
	site := operatortest.NewSite(t)
	for other, spared := range map[cluster.Condition]bool{cluster.Standby: true, cluster.Leaderless: false} {
		var rebooted atomic.Bool
		start := func(id, running string, c cluster.Condition) *nodeclient.Node {
			return site.Client(site.Start(id, worker.Handlers{
				operator.Survey: func(context.Context, *worker.Call) (any, error) {
					return messages.Survey{Node: operator.Node{NodeID: id}, Condition: c,
						Slots: &operator.Slots{Running: running}}, nil
				},
				operator.Upgrade: func(context.Context, *worker.Call) (any, error) {
					rebooted.Store(true)
					return messages.Outcome{}, nil
				},
			}), operator.Operator)
		}
		var u nodeops.Upgrade
		u.Image.RootHash = "new"
		r := nodeops.Runner{Progress: func(*nodeclient.Node, string) {}}
		changes, err := r.Activate(t.Context(), []*nodeclient.Node{start("a", "new", cluster.Down), start("b", "old", other)}, u)
		if err != nil {
			t.Fatal(err)
		}
		if rebooted.Load() == spared || spared && changes[0].Err == nil {
			t.Errorf("the %s node has rebooted: %t; the error of the other one is %v", other, rebooted.Load(), changes[0].Err)
		}
	}
}

func TestSecondRunSucceedsOnlyIfItSeesTheServer(t *testing.T) {
	site := operatortest.NewSite(t)
	for condition, succeeds := range map[cluster.Condition]bool{
		cluster.Standby: true, cluster.AwaitsKeys: true, cluster.Down: false, cluster.Sealed: false, cluster.Leaderless: false,
	} {
		n := site.Start("n", worker.Handlers{operator.Survey: func(context.Context, *worker.Call) (any, error) {
			return messages.Survey{Node: operator.Node{NodeID: "n"}, Condition: condition, Slots: &operator.Slots{Running: "new"}}, nil
		}})
		var u nodeops.Upgrade
		u.Image.RootHash = "new"
		r := nodeops.Runner{Progress: func(*nodeclient.Node, string) {}}
		changes, err := r.Upgrade(t.Context(), []*nodeclient.Node{site.Client(n, operator.Operator)}, u)
		if err != nil {
			t.Fatal(err)
		}
		if (changes[0].Err == nil) != succeeds {
			t.Errorf("the server is %s, and the error is %v", condition, changes[0].Err)
		}
	}
}

func TestCheckOfAnUpgradeLooksAtTheKeptNodeConfig(t *testing.T) {
	site := operatortest.NewSite(t)
	n := site.Start("n", worker.Handlers{
		operator.Stage: func(context.Context, *worker.Call) (any, error) { return messages.Staging{}, nil },
	})
	var u nodeops.Upgrade
	part := io.NewSectionReader(strings.NewReader("part"), 0, 4)
	u.Image.Statement = []byte("statement")
	u.Image.Manifest = []byte("manifest")
	u.Image.Kernel = part
	u.Image.Tree = part
	u.Image.Root = part
	for name, c := range map[string]struct {
		survey  messages.Survey
		refuses bool
	}{
		"an ignored file": {messages.Survey{Notices: []string{releasedIgnoredNotice}}, true},
		"a verified file": {messages.Survey{Notices: []string{node.KeptNotice}}, false},
		"no file":         {messages.Survey{}, false},
	} {
		r := nodeops.Runner{Progress: func(*nodeclient.Node, string) {}}
		c.survey.Slots = &operator.Slots{Running: "old"}
		err := r.Check(t.Context(), nodeops.Member{Node: site.Client(n, operator.Operator), Result: c.survey}, u).Err
		refuses := strings.Contains(hints.Render(err), "reload --node-config")
		if refuses != c.refuses || (err != nil) != c.refuses {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestUpgradeRefusesANodeThatIgnoresACredential(t *testing.T) {
	site := operatortest.NewSite(t)
	n := site.Start("n", worker.Handlers{
		operator.Stage: func(context.Context, *worker.Call) (any, error) { return messages.Staging{}, nil },
	})
	var u nodeops.Upgrade
	part := io.NewSectionReader(strings.NewReader("part"), 0, 4)
	u.Image.Statement, u.Image.Manifest = []byte("statement"), []byte("manifest")
	u.Image.Kernel, u.Image.Tree, u.Image.Root = part, part, part
	survey := messages.Survey{Slots: &operator.Slots{Running: "old"}, Credentials: &credential.State{Ignored: []string{node.CredentialToken}}}
	r := nodeops.Runner{Progress: func(*nodeclient.Node, string) {}}
	err := r.Check(t.Context(), nodeops.Member{Node: site.Client(n, operator.Operator), Result: survey}, u).Err
	if !strings.Contains(hints.Render(err), node.CredentialToken) {
		t.Errorf("got %v", err)
	}
}

// releasedIgnoredNotice is what nodes send, so its words must not change.
const releasedIgnoredNotice = "a kept node.hcl could not be verified, and is not in use: send the file again with this " +
	"release's imagebuild node reload --node-config, or discard it with --from-source"
