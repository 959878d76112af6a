package backups

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/backupapi"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/cluster/snapshot/snapshottest"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
)

func TestOnlyAMissingBlockExcusesABackup(t *testing.T) {
	active := operator.ServerStatus{State: operator.ServerActive}
	for name, c := range map[string]struct {
		refusal error
		lacks   bool
	}{
		"no block":    {operator.ErrNoSnapshotBlock, true},
		"a step-down": {operator.Errorf(operator.Refused, "", "this is no longer the active node"), false},
		"a failure":   {operator.Errorf(operator.Failed, "", "any words"), false},
	} {
		t.Run(name, func(t *testing.T) {
			operators := operatortest.NewSite(t)
			started := operators.Start("one", worker.Handlers{
				operator.Snapshot: func(context.Context, *worker.Call) (any, error) { return nil, c.refusal },
			})
			session := must.Get(nodeclient.Open(operators.ContextFile(operators.Issue(operator.Admin)), "test"))
			n := clusterdir.Node{Node: must.Get(session.Nodes(started.Address))[0], Status: &operator.NodeStatus{Server: active}}
			err := take(t.Context(), &clusterdir.Run{}, clusterdir.View{Nodes: []clusterdir.Node{n}})
			if mayHaveSteppedDown(err) != (name == "a step-down") {
				t.Errorf("wrong decision about another attempt after %v", err)
			}
			if err == nil || errors.Is(err, operator.ErrNoSnapshotBlock) != c.lacks {
				t.Errorf("got %v", err)
			}
		})
	}
}

func TestDailyFetchIsAdvisedOncePerRun(t *testing.T) {
	sink := snapshot.File{Directory: t.TempDir()}
	taken := snapshottest.Backup{Recipient: must.Get(agekey.Generate()).Recipient().String()}.Write(t, sink.Directory)
	operators := operatortest.NewSite(t)
	archivist := backupapi.Archivist{Memory: backupapi.Memory{Root: t.TempDir()},
		Open: func() (string, []snapshot.Sink, error) { return taken.ClusterName, []snapshot.Sink{sink}, nil }}
	status := &operator.NodeStatus{Server: operator.ServerStatus{State: operator.ServerActive}, Backups: &operator.BackupStatus{}}
	n := clusterdir.Node{Node: operators.Client(operators.Start("one", archivist.Handlers()), operator.Admin), Status: status}
	var said strings.Builder
	r := &clusterdir.Run{Dir: clusterdir.Directory(t.TempDir()), Provider: unrendered{}, Say: func(s string) { said.WriteString(s + "\n") }}
	must.NoError(t, r.Dir.UpdateRecord(func(record *clusterdir.Record) { record.ClusterID = taken.ClusterID }))
	for range 2 { // before and after a replacement
		must.NoError(t, copyNewest(t.Context(), r, clusterdir.View{Nodes: []clusterdir.Node{n}}))
	}
	if strings.Count(said.String(), "run this daily") != 1 {
		t.Errorf("got:\n%s", &said)
	}
}
