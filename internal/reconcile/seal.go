package reconcile

import (
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
)

// A node reports only the digest of its node.hcl, so the record remembers which seal that file had.

// recordSeal records the directory's seal if the cluster serves with the directory's node.hcl.
func (u *up) recordSeal(f *observedState) error {
	wasCompared := func(n clusterdir.Node) bool { return n.Serves() && comparison.Stays(u.Run, f.view, n) }
	mayDiffer := len(f.due.OtherConfig)+len(f.restore) > 0 || f.machines.startsMachines() || f.machines.configMayChange() || f.machines.Blocked != nil
	if mayDiffer || !slices.ContainsFunc(f.view.Nodes, wasCompared) {
		return nil
	}
	f.record.Seal = u.Provider.Cluster().Seal
	if u.DryRun || u.lease == nil {
		return nil
	}
	return u.Dir.UpdateRecord(func(r *clusterdir.Record) { r.Seal = f.record.Seal })
}

// checkSeal returns an error if a server with the directory's seal might not decrypt the cluster's data.
func (u *up) checkSeal(record clusterdir.Record) error {
	wanted := u.Provider.Cluster().Seal
	if record.Seal == "" || record.Seal == wanted {
		return nil
	}
	return hints.With(fmt.Errorf("up does not change the seal: the cluster has %q, and %s describes %q", record.Seal, u.Dir, wanted),
		"undo the change, or see imagebuild help change-seal")
}
