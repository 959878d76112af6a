package operator

import (
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

func TestAMemberThatStoppedWithinARekeyDoesNotCondemnItsCluster(t *testing.T) {
	whole := func(state string) NodeStatus { return NodeStatus{Server: ServerStatus{State: state}} }
	torn := func(state string) NodeStatus {
		s := whole(state)
		s.Shares.Tear.Damage = raftdata.NoShares
		return s
	}
	for name, tt := range map[string]struct {
		members []NodeStatus
		want    bool
	}{
		"the others serve":                    {[]NodeStatus{torn(ServerSealed), whole(ServerActive)}, false},
		"the others are sealed":               {[]NodeStatus{torn(ServerSealed), whole(ServerSealed)}, false},
		"the active node is an older release": {[]NodeStatus{whole(ServerActive), torn(ServerStandby)}, true},
		"all servers have shut down":          {[]NodeStatus{whole(ServerDown), torn(ServerSealed)}, true},
	} {
		if got := TearOf(tt.members).Exists(); got != tt.want {
			t.Errorf("%s: torn is %v, want %v", name, got, tt.want)
		}
	}
}
