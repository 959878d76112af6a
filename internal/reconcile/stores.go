package reconcile

import (
	"context"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir/stores"
)

// tryStores tries the stores of the backups before a plan gives node.hcl to a machine, once in a run.
//
// A failure refuses only the first start, whose bootstrap would wait for the store without an end. Any other plan gets a
// warning, because it may be a repair, or a restore after the store was lost too.
func (u *up) tryStores(ctx context.Context, p *plan) error {
	if u.triedStores || !p.dependsOnStores() || !u.IsAdmin() {
		return nil
	}
	u.triedStores = true
	untried, err := stores.Try(ctx, u.Run)
	startsCluster := p.isFirstStart && p.has(kindCreate)
	if startsCluster {
		for _, name := range untried {
			p.warnings = append(p.warnings, "The backup store "+name+" was not tried, because the directory lacks its keys.")
		}
	}
	switch {
	case err == nil:
		return nil
	case startsCluster && !u.Options.NoBackup:
		return hints.With(err, "if only the nodes can reach the store, run "+u.RepeatWith("--no-backup"))
	}
	p.warnings = append(p.warnings, "Backups may fail: "+inOneLine(err))
	return nil
}

// dependsOnStores includes the wait for a first start that an earlier run has begun.
func (p *plan) dependsOnStores() bool {
	return p.has(kindCreate) || p.has(kindReload) || p.isFirstStart && p.has(kindWait)
}

func (p *plan) has(kind Kind) bool {
	return slices.ContainsFunc(p.actions, func(a Action) bool { return a.Kind == kind })
}
