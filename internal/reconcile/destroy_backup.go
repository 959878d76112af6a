package reconcile

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
)

// secure returns the steps that take from the machines all that a restore needs: the key shares, the image and a backup.
func (d *destroyer) secure(ctx context.Context) ([]clusterdir.Step, error) {
	if d.Options.DeleteBackups || !mayLoseData(d.view, d.teardown.Machines) {
		return nil, nil
	}
	backup, err := d.lastBackup()
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(d.view.Nodes, backups.KeepsBackups) {
		backup = append(backup, clusterdir.Step{Title: "Copy the backups that lie only on the nodes to " + d.Dir.Path(backups.CopiesDir) + ".",
			Do: func(ctx context.Context) error { return backups.SaveFromDisks(ctx, d.Run, d.view, d.view.Nodes) }})
	}
	var steps []clusterdir.Step
	if _, title := d.unsealer.loadShares(ctx, d.view); title != "" {
		steps = append(steps, clusterdir.Step{Title: title, Do: d.unsealer.syncShares})
	}
	if len(backup) == 0 && d.backups.Copy == nil { // An image is of no use without a backup.
		return steps, nil
	}
	image, err := d.keepImage(ctx)
	return slices.Concat(steps, image, backup), err
}

// lastBackup leaves the choice to the admin if the cluster cannot take one.
func (d *destroyer) lastBackup() ([]clusterdir.Step, error) {
	copies := d.Dir.Path(backups.CopiesDir)
	obstacle := backups.CanTake(d.Dir, d.view)
	if obstacle == nil {
		d.warn("Whatever clients write after the last backup is lost, so stop them first.")
		return []clusterdir.Step{{Title: "Take a last backup, copy it to " + copies + ", and check that it could be restored.",
			Do: func(ctx context.Context) error { return d.unlessRisked(ctx, d.takeLastBackup(ctx)) }}}, nil
	}
	if d.hasStoppedServers() {
		return nil, nil
	}
	problem := fmt.Errorf("no last backup can be taken, because %w; %s", obstacle, d.backups.DescribeNewest())
	if !d.Options.NoBackup {
		remedy := "bring the cluster back with " + d.Dir.Command("up") + "; to lose whatever that backup lacks, run "
		if d.record.Teardown.HasBegun() {
			remedy = "an earlier run has begun the teardown; to finish it without another backup, run "
		}
		return nil, hints.With(problem, remedy+d.RepeatWith("--no-backup"))
	}
	d.warn("DATA MAY BE LOST: " + hints.Render(problem) + ".")
	return nil, nil
}

// hasStoppedServers reports whether an earlier run has stopped the servers after the last backup, and the nodes confirm that.
func (d *destroyer) hasStoppedServers() bool {
	answering := d.view.Select(clusterdir.Node.Answers)
	hasStarted := func(n clusterdir.Node) bool { return !n.Is(operator.ServerDown) }
	return d.record.Teardown.Stopped && len(answering) > 0 && !slices.ContainsFunc(answering, hasStarted)
}

// takeLastBackup requires the evidence that status requires, because only a cluster that still serves can close a gap.
func (d *destroyer) takeLastBackup(ctx context.Context) error {
	if err := backups.TakeLast(ctx, d.Run); err != nil {
		return err
	}
	v, err := d.unsealer.observe(ctx)
	if err != nil {
		return err
	}
	proofs, _ := d.unsealer.loadShares(ctx, v)
	found, err := backups.Assess(ctx, d.Run, v, proofs)
	if err != nil {
		return err
	}
	var reasons []string
	for _, gap := range slices.Concat(found.Gaps, backups.Prepare(ctx, d.Run, v, found.Copy, proofs).Gaps) {
		if gap.Kind != backups.ImageGap { // keepImage has dealt with it.
			reasons = append(reasons, gap.Reason)
		}
	}
	if len(reasons) > 0 {
		return hints.With(errors.New("nothing proves that the last backup could be restored: "+strings.Join(reasons, "; ")),
			d.Dir.Command("status")+" says what to do")
	}
	return nil
}

// keepImage returns the step of up, but makes its failure count.
func (d *destroyer) keepImage(ctx context.Context) ([]clusterdir.Step, error) {
	kept, err := bake.KeptImage(ctx, d.Run, d.view)
	switch {
	case err != nil:
		return nil, err
	case kept.Version == "":
		d.warn("The image that " + d.Dir.Path(clusterdir.TemplateDir) + " describes has not been baked, so a restore would have to bake it.")
		return nil, nil
	case len(kept.Tasks) == 0:
		return nil, nil
	}
	steps, err := bake.PlanKeeping(ctx, d.Run, d.view, bake.Work{})
	if err != nil {
		return nil, err
	}
	if len(steps) == 0 {
		return nil, d.unlessRisked(ctx, d.checkImageIsKept(ctx))
	}
	keep := steps[0].Do
	steps[0].Do = func(ctx context.Context) error {
		if err := keep(ctx); err != nil {
			return err
		}
		return d.unlessRisked(ctx, d.checkImageIsKept(ctx))
	}
	return steps, nil
}

func (d *destroyer) checkImageIsKept(ctx context.Context) error {
	kept, err := bake.KeptImage(ctx, d.Run, d.view)
	if err != nil || len(kept.Tasks) == 0 {
		return err
	}
	return hints.With(fmt.Errorf("no copy of the image %s would be left for a restore", kept.Version), d.Dir.Command("status")+" says what to do")
}

// unlessRisked drops a failure that the admin has accepted.
func (d *destroyer) unlessRisked(ctx context.Context, err error) error {
	switch {
	case err == nil || ctx.Err() != nil:
		return err
	case d.Options.NoBackup:
		d.Say("warning: going on although a restore may be impossible: " + hints.Line(err))
		return nil
	}
	return hints.With(err, "to destroy the cluster all the same, run "+d.RepeatWith("--no-backup"))
}
