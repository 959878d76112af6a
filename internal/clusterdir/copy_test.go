package clusterdir

import (
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/node/lineage"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestCopyRefusesTheOriginalsNodes(t *testing.T) {
	const original, own = "20270101T000000Z-0a0b0c0d", "20270202T000000Z-0a0b0c0d"
	serving := func(id lineage.ID) View {
		status := &operator.NodeStatus{Server: operator.ServerStatus{State: operator.ServerActive}, Backups: &operator.BackupStatus{Lineage: id}}
		return View{Nodes: []Node{{Status: status}}}
	}
	dir := Directory(t.TempDir())
	committed := func(r *Record) { *r = Record{ClusterID: "id", Lineage: original} }
	must.NoError(t, dir.UpdateRecord(committed))
	must.NoError(t, dir.CheckNotOriginal(serving(original)))

	must.NoError(t, dir.BecomeCopy(dir.Path("missing.state")))
	if must.Get(dir.Record()).Lineage == original {
		t.Error("a teardown of the copy would delete the original's backups")
	}
	must.NoError(t, dir.UpdateRecord(committed)) // As git checkout does.
	must.NoError(t, dir.CheckNotOriginal(serving(own)))
	if dir.CheckNotOriginal(serving(original)) == nil {
		t.Error("the copy may be applied to the original")
	}
}
