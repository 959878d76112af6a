package reconcile

import (
	"errors"
	"regexp"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

func TestWaitShowsTheCauseAndLeadsToTheReplacement(t *testing.T) {
	bootstrap := operator.UnitStatus{Name: operator.BootstrapUnit, Restarting: true, Error: "no bucket"}
	waiting := operator.ServerStatus{State: operator.ServerUninitialized}
	v := clusterdir.View{Nodes: []clusterdir.Node{
		{Name: "a", Status: &operator.NodeStatus{Server: waiting}},
		{Name: "b", Status: &operator.NodeStatus{Server: waiting, Units: []operator.UnitStatus{bootstrap}}},
		{Name: "c", Err: errors.New("no route")},
	}}
	var reasons []string
	for i, n := range v.Nodes {
		v.Nodes[i].Node = &nodeclient.Node{Address: n.Name + ":9811"}
		v.Location.Nodes = append(v.Location.Nodes, n.Name)
		reasons = append(reasons, nodeReason(v, v.Nodes[i]))
	}
	u := &up{Run: &clusterdir.Run{Dir: clusterdir.Directory(t.TempDir())}}
	faults := v.Diagnose(u.Dir)
	err := u.timeoutError(v, append(faults.Lines(), unexplained(v, faults, reasons)...))
	if !regexp.MustCompile(`^.*\nOn b, .*no bucket.*\nc: .*no route\n.*--replace-machine c$`).MatchString(err.Error()) {
		t.Error(err)
	}
}
