package reconcile

import (
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
)

// A node reports only the digest of its node.hcl, so the record remembers which seal that file had.

// confirmsSeal reports whether the cluster serves with the directory's node.hcl, and so with its seal.
func (p *planner) confirmsSeal() bool {
	wasCompared := func(n clusterdir.Node) bool { return n.Serves() && comparison.Stays(p.Run, p.view, n) }
	mayDiffer := len(p.due.OtherConfig) > 0 || p.isRestore || p.machines.startsMachines() || p.machines.configMayChange() || p.machines.Blocked != nil
	return !mayDiffer && slices.ContainsFunc(p.view.Nodes, wasCompared)
}

func (u *up) recordSeal(p *plan) error {
	if !p.confirmsSeal || u.DryRun || u.lease == nil {
		return nil
	}
	return u.Dir.UpdateRecord(func(r *clusterdir.Record) { r.Seal = u.Provider.Cluster().Seal })
}

// checkSeal returns an error if a server with the directory's seal might not decrypt the cluster's data.
func (p *planner) checkSeal() error {
	wanted := p.Provider.Cluster().Seal
	if p.record.Seal == "" || p.record.Seal == wanted || p.confirmsSeal() {
		return nil
	}
	return hints.With(fmt.Errorf("up does not change the seal: the cluster has %q, and %s describes %q", p.record.Seal, p.Dir, wanted),
		"undo the change, or see imagebuild help change-seal")
}
