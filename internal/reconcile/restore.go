package reconcile

import (
	"context"
	"errors"
	"os"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
)

// restoreSteps returns the steps of a restore. Once the restored node serves, the same command line continues as an
// ordinary run.
func (u *up) restoreSteps(ctx context.Context, v clusterdir.View) ([]clusterdir.Step, error) {
	if u.Options.Restore == "" {
		return nil, u.checkNotRestoring(v)
	}
	steps, err := backups.Restore(ctx, u.Run, v)
	u.restores = true
	if err != nil || len(steps) > 0 {
		return steps, err
	}
	u.Say("An earlier run has restored the backup. This run finishes that restore: it restores nothing again, and erases no machine.")
	if u.mayWrite() {
		err = backups.ContinueRestore(u.Run)
	}
	u.use(machineOptions)
	return nil, err
}

// finishesRestore reports whether one node still has the node.hcl with which it was started for a restore.
func (p *planner) finishesRestore() bool {
	followsRestore := p.earlier.restores || p.record.Restore != (clusterdir.Restore{})
	return followsRestore && len(p.due.OtherConfig) == 1
}

// checkNotRestoring removes the progress that is left if another copy of the directory has finished the restore.
func (u *up) checkNotRestoring(v clusterdir.View) error {
	switch {
	case !backups.Restoring(u.Dir):
		return nil
	case backups.AwaitsRestore(u.Dir, v):
		return hints.With(errors.New("a restore has not finished"), "run the command again with the same --restore")
	case !u.mayWrite():
		return nil
	}
	return os.Remove(u.Dir.Path(backups.ProgressFile))
}
