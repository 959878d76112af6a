package backups

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

func TestRestoreRefusesANodeWithData(t *testing.T) {
	s := &restorer{Run: &clusterdir.Run{Dir: clusterdir.Directory(t.TempDir())}}
	for state, hasData := range map[string]bool{operator.ServerUninitialized: false, operator.ServerSealed: true, operator.ServerStandby: true} {
		status := &operator.NodeStatus{NodeID: "id"}
		status.Server.State = state
		err := s.checkEmpty(t.Context(), clusterdir.View{Nodes: []clusterdir.Node{{Name: "prod-1", Status: status}}})
		isRefused := err != nil && strings.Contains(err.Error(), "there is still data on prod-1")
		if isRefused != hasData {
			t.Errorf("with a server that is %s: %v", state, err)
		}
	}
}
