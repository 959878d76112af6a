package reconcile

import (
	"context"
	"errors"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir/stores"
)

// tryStores tries the stores of the backups before a plan gives node.hcl to a machine, once in a run.
//
// A store's refusal stops only the first start, whose bootstrap would wait for the store without an end. Any other plan gets
// a warning, because it may be a repair, or a restore after the store was lost too.
func (u *up) tryStores(ctx context.Context, p *plan) error {
	if u.triedStores || !p.dependsOnStores() || !u.IsAdmin() {
		return nil
	}
	u.triedStores = true
	trial, err := stores.Try(ctx, u.Run, !u.DryRun)
	startsCluster := p.isFirstStart() && p.has(kindCreate)
	if startsCluster {
		p.warnings = append(p.warnings, trial.Doubts...)
	}
	if trial.Refused != nil && startsCluster && !u.Options.NoBackup {
		return hints.With(trial.Refused, "if the store admits only the nodes, run "+u.RepeatWith("--no-backup"))
	}
	if err := errors.Join(err, trial.Refused, trial.Unreached); err != nil {
		p.warnings = append(p.warnings, "Backups may fail: "+inOneLine(err))
	}
	return nil
}

// dependsOnStores includes the wait for a first start that an earlier run has begun.
func (p *plan) dependsOnStores() bool {
	return p.has(kindCreate) || p.has(kindReload) || p.isFirstStart() && p.has(kindWait)
}

func (p *plan) has(kind Kind) bool {
	return slices.ContainsFunc(p.actions, func(a Action) bool { return a.Kind == kind })
}
