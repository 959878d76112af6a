package backups

import (
	"errors"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/auditfetch"
)

func TestSearchOfAClusterThatIsOffWarnsOfNodesWithoutAStream(t *testing.T) {
	streams := clusterdir.AuditStreams{{Head: audittrail.Piece{Node: "prod-1"}}}
	for size, warnings := range map[int]int{1: 0, 3: 1} {
		var s auditfetch.Sources
		addUnlocated(&s, streams, size, errors.New("no machine is running"))
		if len(s.Unasked) != 1 || len(s.Warnings) != warnings {
			t.Errorf("with %d nodes: unasked %v, warnings %q", size, s.Unasked, s.Warnings)
		}
	}
}
