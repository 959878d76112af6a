package nodeops

import (
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/leftout"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

func TestRecoverySaysWhatTheKeptMemberHasMissed(t *testing.T) {
	requires := func(rekey string) func(*messages.Survey) {
		return func(s *messages.Survey) { s.Keys = raftdata.Keys{Shamir: true, Rekey: rekey, Digest: "digest" + rekey} }
	}
	stale, current := member("a", 5, 100, requires("")), member("b", 5, 150, requires("second"))
	shares := []keyshares.Envelope{{Cluster: "prod", Kind: keyshares.UnsealKey, Ceremony: "second"}}
	withoutA := leftout.Record{"a": {LeftOut: true}}
	for name, c := range map[string]struct {
		members []Member
		request Request
		want    string
	}{
		"another node has the rekey":     {[]Member{stale, current}, Request{Keep: "a"}, "a has missed a rekey. It requires"},
		"the admin has a later share":    {[]Member{stale}, Request{Shares: shares}, "a has missed a rekey, unless"},
		"nobody knows of a rekey":        {[]Member{stale}, Request{}, "will require the key shares of the bootstrap"},
		"the kept node has the rekey":    {[]Member{stale, current}, Request{Shares: shares}, "will require the key shares of " + keyshares.Origin("second")},
		"it was left out":                {[]Member{stale}, Request{Recoveries: withoutA}, "has left out every node that answers"},
		"it was left out, and is chosen": {[]Member{stale}, Request{Recoveries: withoutA, Keep: "a"}, "An earlier recovery has left a out"},
	} {
		c.request.Action = messages.SetPeers
		plan, err := NewPlan(c.members, c.request)
		if got := fmt.Sprint(plan.Warnings, hints.Render(err)); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %q", name, got, c.want)
		}
	}
}
