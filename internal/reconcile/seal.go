package reconcile

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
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

// sealFilesDir contains each machine's node.hcl with the directory's new seal.
const sealFilesDir = clusterdir.OutDir + "/new-seal"

var errOtherSeal = errors.New("up does not change the seal")

// writeSealFiles provides what a change of the seal sends to the nodes. A cloud's seal cannot change.
func (u *up) writeSealFiles(ctx context.Context, p *plan) error {
	if !errors.Is(p.blocked, errOtherSeal) || p.group != nil || !u.mayWrite() {
		return nil
	}
	folder := u.Dir.Path(sealFilesDir)
	if err := errors.Join(os.RemoveAll(folder), os.MkdirAll(folder, 0o755)); err != nil {
		return err
	}
	for _, n := range p.view.Select(p.view.Describes) {
		content, err := u.Provider.NodeConfig(ctx, u.Run, n)
		if err != nil {
			return err
		}
		if content == nil {
			continue
		}
		if err := atomicfile.WriteFile(filepath.Join(folder, n.Name+".hcl"), content, 0o644); err != nil {
			return err
		}
	}
	u.SayOnce(folder + " contains each machine's node.hcl with the new seal.")
	return nil
}

// checkSeal returns an error if a server with the directory's seal might not decrypt the cluster's data.
func (p *planner) checkSeal() error {
	wanted := p.Provider.Cluster().Seal
	if p.record.Seal == "" || p.record.Seal == wanted || p.confirmsSeal() {
		return nil
	}
	return hints.With(fmt.Errorf("%w: the cluster has %q, and %s describes %q", errOtherSeal, p.record.Seal, p.Dir, wanted),
		"undo the change, or see imagebuild help change-seal")
}
