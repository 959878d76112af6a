package backups

import (
	"context"
	"errors"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
)

func TestOnlyAnActiveNodeWithoutBackupsLacksTheBlock(t *testing.T) {
	active := operator.ServerStatus{State: operator.ServerActive}
	for name, c := range map[string]struct {
		code  operator.Code
		now   operator.NodeStatus
		lacks bool
	}{
		"no block":             {operator.Refused, operator.NodeStatus{Server: active}, true},
		"a block":              {operator.Refused, operator.NodeStatus{Server: active, Backups: &operator.BackupStatus{}}, false},
		"a step-down":          {operator.Refused, operator.NodeStatus{Server: operator.ServerStatus{State: operator.ServerStandby}}, false},
		"a stopped agent":      {operator.Refused, operator.NodeStatus{Server: active, Problems: []string{"it is not running"}}, false},
		"an early image fails": {operator.Failed, operator.NodeStatus{Server: active}, false},
	} {
		t.Run(name, func(t *testing.T) {
			operators := operatortest.NewSite(t)
			started := operators.Start("one", worker.Handlers{
				operator.Status:   func(context.Context, *worker.Call) (any, error) { return c.now, nil },
				operator.Snapshot: func(context.Context, *worker.Call) (any, error) { return nil, operator.Errorf(c.code, "", "any words") },
			})
			session := must.Get(nodeclient.Open(operators.ContextFile(operators.Issue(operator.Admin)), "test"))
			n := clusterdir.Node{Node: must.Get(session.Nodes(started.Address))[0], Status: &operator.NodeStatus{Server: active}}
			err := take(t.Context(), &clusterdir.Run{}, clusterdir.View{Nodes: []clusterdir.Node{n}})
			if err == nil || errors.Is(err, errNoBackups) != c.lacks {
				t.Errorf("got %v", err)
			}
		})
	}
}
