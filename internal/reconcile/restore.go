package reconcile

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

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

// The answers to the question whether a restore is a real one.
const (
	answerCopy = "copy"
	answerLost = "lost"
)

// askWhetherLost names the original's machines, as --replace-machine would, if a person says that they are lost.
func (u *up) askWhetherLost(p *plan) (bool, error) {
	if len(p.original) == 0 || u.Choose == nil || !u.IsAdmin() {
		return false, nil
	}
	answer, err := u.Choose(fmt.Sprintf("Nothing shows that %s are gone. What is this restore?\n"+
		"  %s  A copy for tests, which leaves those machines alone, and reaches none of the cluster's databases.\n"+
		"  %s  The real cluster, because those machines are lost. It gives them up, and revokes leases in its databases.",
		strings.Join(p.original, ", "), answerCopy, answerLost), answerCopy, answerLost)
	if answer != answerLost {
		return false, err
	}
	options := u.Options
	options.Replace = p.original
	u.setOptions(options)
	return true, nil
}

// beginRestore waits for the plan that restores, because later runs take the record for the decision that the restore is real.
func (u *up) beginRestore(p *plan) error {
	if u.hasBegunRestore || !p.has(kindRestore) {
		return nil
	}
	u.hasBegunRestore = true
	return backups.BeginRestore(u.Run, p.view)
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
