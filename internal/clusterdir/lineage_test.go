package clusterdir

import (
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/node/lineage"
)

func TestMembersNameTheLineageAlsoWhileTheyAreSealed(t *testing.T) {
	const recorded, ofCopy, drawn = "20260101T000000Z-0000000a", "20260201T000000Z-0000000b", "20260301T000000Z-0000000c"
	node := func(state string, id lineage.ID) Node {
		return Node{Status: &operator.NodeStatus{Server: operator.ServerStatus{State: state}, Backups: &operator.BackupStatus{Lineage: id}}}
	}
	for name, test := range map[string]struct {
		nodes []Node
		want  lineage.ID
	}{
		"active":       {[]Node{node(operator.ServerStandby, drawn), node(operator.ServerActive, ofCopy)}, ofCopy},
		"sealed":       {[]Node{{}, node(operator.ServerSealed, ofCopy), node(operator.ServerUninitialized, drawn)}, ofCopy},
		"no agreement": {[]Node{node(operator.ServerSealed, ofCopy), node(operator.ServerSealed, drawn)}, recorded},
		"no data":      {[]Node{node(operator.ServerUninitialized, drawn)}, recorded},
	} {
		if got := (Record{Lineage: recorded}).FamilyIn(View{Nodes: test.nodes}).Own; got != test.want {
			t.Errorf("%s: the lineage is %s, want %s", name, got, test.want)
		}
	}
}
