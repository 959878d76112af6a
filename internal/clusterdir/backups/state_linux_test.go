package backups

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

type reader struct{ clusterdir.Access }

func (reader) Person() (string, operator.Role) { return "ci", operator.Reader }

type withAutoSeal struct{ clusterdir.Provider }

func (withAutoSeal) Cluster() clusterdir.Cluster { return clusterdir.Cluster{} }

// In each case the active node is a new machine, and only a standby remembers anything.
func TestReaderSeesWhatIsOverdue(t *testing.T) {
	type status = operator.BackupStatus
	ago := func(d time.Duration) operator.BackupEvent {
		return operator.BackupEvent{At: time.Now().Add(-d), ClusterID: "id"}
	}
	for name, c := range map[string]struct {
		change func(*status)
		task   string
		due    overdue
	}{
		"nothing":                 {func(*status) {}, "", overdue{}},
		"a backup":                {func(s *status) { s.Taken = ago(9 * time.Hour) }, "9 hours old", overdue{backup: true, copy: true}},
		"the first copy":          {func(s *status) { s.Fetched = operator.BackupEvent{} }, "All backups lie only on the nodes", overdue{copy: true}},
		"a later copy":            {func(s *status) { s.Fetched = ago(3 * day) }, "All backups since", overdue{copy: true}},
		"no copy with a store":    {func(s *status) { *s = status{InStore: true, Taken: s.Taken, Rehearsed: s.Rehearsed} }, "", overdue{}},
		"a restore test":          {func(s *status) { s.Rehearsed = ago(31 * day) }, "No restore", overdue{backup: true, copy: true, rehearsal: true}},
		"a misdated restore test": {func(s *status) { s.Rehearsed = ago(-400 * day) }, "No restore", overdue{backup: true, copy: true, rehearsal: true}},
		"that of another":         {func(s *status) { s.Rehearsed.ClusterID = "other" }, "No restore", overdue{backup: true, copy: true, rehearsal: true}},
		"one that stayed sealed":  {func(s *status) { s.Rehearsed.Sealed = true }, "No restore", overdue{backup: true, copy: true, rehearsal: true}},
		"a failed restore test":   {func(s *status) { s.Rehearsed.Failed = true }, "FAILED", overdue{backup: true, copy: true, rehearsal: true}},
		"everything":              {func(s *status) { *s = status{} }, "No node knows", overdue{backup: true, copy: true, rehearsal: true}},
		"a store was not listed":  {func(s *status) { *s = status{InStore: true} }, "", overdue{}},
	} {
		t.Run(name, func(t *testing.T) {
			r := &clusterdir.Run{Dir: clusterdir.Directory(t.TempDir()), Access: reader{}, Provider: withAutoSeal{}}
			must.NoError(t, r.Dir.UpdateRecord(func(r *clusterdir.Record) { r.ClusterID = "id" }))
			remembered := status{Taken: ago(time.Hour), Fetched: ago(day), Rehearsed: ago(20 * day)}
			c.change(&remembered)
			member := func(state string, s status) clusterdir.Node {
				return clusterdir.Node{Node: &nodeclient.Node{}, Status: &operator.NodeStatus{
					Time: time.Now(), Gate: &operator.Verification{Time: time.Now()}, Server: operator.ServerStatus{State: state}, Backups: &s}}
			}
			v := clusterdir.View{Nodes: []clusterdir.Node{
				member(operator.ServerActive, status{EverySeconds: 6 * 3600, InStore: remembered.InStore}), member(operator.ServerStandby, remembered),
			}}
			tasks := must.Get(GetState(t.Context(), r, v)).Tasks
			if !strings.Contains(fmt.Sprint(tasks), c.task) || (c.task == "") != (len(tasks) == 0) {
				t.Errorf("the tasks are %v, want %q", tasks, c.task)
			}
			if due := must.Get(overdueWork(t.Context(), r, v)); due != c.due {
				t.Errorf("got %+v, want %+v", due, c.due)
			}
			if !c.due.copy { // A planned copy then asks no node, which may have lost its archives.
				must.NoError(t, copyIfDue(t.Context(), r, v))
			}
		})
	}
}
