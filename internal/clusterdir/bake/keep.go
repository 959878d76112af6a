package bake

import (
	"context"
	"errors"
	"fmt"
	"runtime"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/images"
)

// KeptImage returns the evidence that the cluster's image exists away from the nodes. It asks no node, and writes nothing.
// The evidence has no version if the directory has changed since the last bake.
func KeptImage(ctx context.Context, r *clusterdir.Run, v clusterdir.View) (images.Evidence, error) {
	if IsGiven(r.Dir) {
		return images.Evidence{}, nil
	}
	s, err := readState(r.Dir, v)
	if err != nil || s.image.RootHash == "" {
		return images.Evidence{}, err
	}
	b := &baker{state: s, run: r, view: v}
	kept := images.List(ctx, r)
	evidence := kept.Evidence(ctx, b.wanted())
	_, role := r.Access.Person()
	if len(evidence.Tasks) > 0 && role == operator.Admin && b.needsBake(kept) && !kept.IsOutOfReach(b.wanted()) {
		b.adviseOnBake(&evidence.Tasks[0])
	}
	return evidence, nil
}

func (b *baker) needsBake(kept *images.Listing) bool {
	_, isPresent := b.present()
	return !isPresent && len(kept.Select(b.wanted())) == 0
}

// canBake is false if this computer is known to be unable to make the image or a substitute.
func (b *baker) canBake() bool {
	if runtime.GOOS != "linux" {
		return false
	}
	return b.wanted().OrSubstitute || (!b.wasNotReproduced() && b.checkReproducible() == nil)
}

// adviseOnBake keeps a task from naming a command that cannot clear it on this computer.
func (b *baker) adviseOnBake(task *clusterdir.Task) {
	switch {
	case runtime.GOOS != "linux":
		task.Text += " This computer cannot bake, so run up on Linux."
		task.Commands = nil
	case !b.canBake():
		task.Text += " This computer cannot reproduce it. If no other computer has it, give all nodes a new image."
		task.Commands = []string{b.updateCommand()}
	case !b.wanted().OrSubstitute:
		task.Text += " If Debian no longer has its packages, " + b.otherWays()
	}
}

// PlanKeeping returns the step with which an admin puts the cluster's image beside the backups, if that is due after the
// work. A failure of the step is only a warning, and [KeptImage] goes on reporting the lack.
func PlanKeeping(ctx context.Context, r *clusterdir.Run, v clusterdir.View, work Work) ([]clusterdir.Step, error) {
	if IsGiven(r.Dir) {
		return nil, nil
	}
	s, err := readState(r.Dir, v)
	if err != nil {
		return nil, err
	}
	b := &baker{state: s, run: r, view: v}
	kept := images.List(ctx, r)
	step := clusterdir.Step{Title: fmt.Sprintf("Keep the image in %s, for repairs and restores.", kept.Destination()),
		OnlyCopiesHere: !kept.UsesStore(),
		Do:             func(ctx context.Context) error { return b.warnIfNotKept(ctx, b.catchUp(ctx)) }}
	c, isKept := kept.Kept(ctx, b.wanted())
	needsBake := b.needsBake(kept)
	switch {
	case work.Changed && kept.AwaitsStore():
	case work.Changed: // The bake keeps its image.
		return nil, nil
	case isKept && c.InStore() && !kept.IsRecorded(b.wanted()):
		step.Title = fmt.Sprintf("Record that %s contains the image.", c.Place())
	case isKept, needsBake && (kept.IsOutOfReach(b.wanted()) || !b.canBake()):
		return nil, nil
	case needsBake:
		step.Title += " This computer finds no copy, so it bakes one unless an earlier step has. No node is upgraded."
	}
	return []clusterdir.Step{step}, nil
}

// catchUp looks again, because an earlier step may have baked, fetched or kept the image.
func (b *baker) catchUp(ctx context.Context) (err error) {
	b.state, err = readState(b.dir, b.view)
	if err != nil {
		return err
	}
	if isKept, err := b.recordIfKept(ctx); isKept {
		return err
	}
	if err := b.obtainVerified(ctx); err != nil {
		return err
	}
	if isKept, err := b.recordIfKept(ctx); isKept { // A bake has kept it.
		return err
	}
	return b.keep(ctx)
}

func (b *baker) recordIfKept(ctx context.Context) (isKept bool, _ error) {
	c, isKept := images.List(ctx, b.run).Kept(ctx, b.wanted())
	if isKept && c.InStore() {
		return true, images.RecordStored(b.dir, c.Image)
	}
	return isKept, nil
}

// obtainVerified does not trust files that may have been lying on this computer for a year.
func (b *baker) obtainVerified(ctx context.Context) error {
	present, isPresent := b.present()
	if !isPresent {
		return b.obtain(ctx)
	}
	b.run.Image = present
	err := images.Verify(ctx, b.dir, present)
	if !errors.Is(err, images.ErrChanged) {
		return err
	}
	b.run.Say(fmt.Sprintf("Warning: %s is moved to %s, because %v.", b.dir.Path(clusterdir.ImageDir), b.dir.Path(differentDir), hints.Render(err)))
	if err := b.moveAside(); err != nil {
		return err
	}
	return b.obtain(ctx)
}

// keep keeps the run's image, and then deletes the obsolete ones.
func (b *baker) keep(ctx context.Context) error {
	kept := images.List(ctx, b.run)
	if kept.AwaitsStore() {
		return nil
	}
	if err := kept.Keep(ctx, b.run.Image); err != nil {
		return err
	}
	kept.Prune(ctx, measuredRootHashes(b.dir), b.isObsolete)
	return nil
}

// isObsolete spares the previous image too, because version control describes it until somebody commits.
func (b *baker) isObsolete(i clusterdir.Image) bool {
	oldestNeeded := Serial(b.run.Image.Version) - 1
	for _, running := range b.history.running {
		oldestNeeded = min(oldestNeeded, Serial(running.Version))
	}
	anyNodeAnswers := len(b.history.running) > 0
	return anyNodeAnswers && Serial(i.Version) < oldestNeeded
}

// warnIfNotKept lets a repair or an upgrade go on without the copy.
func (b *baker) warnIfNotKept(ctx context.Context, err error) error {
	if err != nil && ctx.Err() == nil {
		b.run.Say("Warning: The image was not kept for repairs and restores: " + hints.Render(err))
	}
	return ctx.Err()
}
