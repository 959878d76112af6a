package reconcile

import (
	"cmp"
	"context"
	"errors"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
)

// parts are the plans of other packages, and their refusals. The [phases] put them in order.
type parts struct {
	keyChange
	image    bake.Work
	machines MachinePlan
	// keeping is that of the image.
	keys, backups, restore, keeping []clusterdir.Step

	// stale says why the directory must not be applied. It may be nil.
	stale error
	// reverts means that the directory undoes a change on purpose.
	reverts bool
	// losesShares says why a change of the people must wait. It may be nil.
	losesShares error
	// notKept says that this run has failed to keep the image. It may be nil.
	notKept error
}

// planParts asks the platform and the stores, which the comparison does not. It fails if the plan needs a part of the
// comparison that has failed.
func (p *planner) planParts(ctx context.Context) (err error) {
	p.reverts, p.stale = p.checkFresh(ctx, p.Run, p.earlier.reverts)
	if err := p.planPeople(); err != nil {
		return err
	}
	if err := p.planKeys(); err != nil {
		return err
	}
	p.image, err = bake.Plan(ctx, p.Run, p.view, p.reverts)
	if err != nil {
		return errors.Join(p.stale, err)
	}
	if p.image.Changed { // An update also outdates the nodes that run what the directory describes.
		p.due.OtherImage = comparison.WithOtherImage(p.Run, p.view, p.image.Image)
	}
	p.machines, err = PlanMachines(ctx, p.Run, p.view, p.image.Image, LiveCluster{p.Run})
	if err != nil {
		return errors.Join(p.stale, err)
	}
	if err := cmp.Or(p.checkContradictions(), p.checkDecryptionKeys(), p.due.Failed.Signatures); err != nil {
		return err
	}
	if p.isDown() || p.isRestore {
		p.due.OtherConfig = nil // The next plan deals with node.hcl.
		return nil
	}
	err = p.planKeeping(ctx)
	if err := cmp.Or(err, p.due.Failed.Config); err != nil || p.isMoving() {
		return err
	}
	p.backups, err = backups.Plan(ctx, p.Run, p.view)
	return err
}

// planKeeping tries once in a run, so that a failure holds up no repair.
func (p *planner) planKeeping(ctx context.Context) error {
	if !p.IsAdmin() {
		return nil
	}
	steps, err := bake.PlanKeeping(ctx, p.Run, p.view, p.image)
	switch {
	case !p.earlier.triedToKeepImage:
		p.keeping = steps
	case len(steps) > 0 && !p.Options.NoBackup:
		p.notKept = errors.New("the image was not kept for repairs and restores")
	}
	return err
}
