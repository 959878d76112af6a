package backups

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/credentials"
	"github.com/strongroom/strongroom/internal/clusterdir/shares"
)

// overdue says which of the three steps are needed.
type overdue struct {
	backup, copy, rehearsal bool
	// onlyHere means that nothing would be needed if this computer had the copy that the nodes remember.
	onlyHere bool
}

// canRehearse is false where the image's server cannot run.
const canRehearse = runtime.GOOS == "linux"

// Plan returns the steps for what is overdue. For a cluster that has yet to start, that is everything.
func Plan(ctx context.Context, r *clusterdir.Run, v clusterdir.View) ([]clusterdir.Step, error) {
	return plan(ctx, r, v, bake.Server)
}

func plan(ctx context.Context, r *clusterdir.Run, v clusterdir.View, server findServer) ([]clusterdir.Step, error) {
	due := overdue{backup: true, copy: true, rehearsal: canRehearse}
	if v.IsEstablished() {
		var err error
		due, err = overdueWork(ctx, r, v)
		if err != nil {
			return nil, err
		}
	}
	var steps []clusterdir.Step
	add := func(title string, do func(context.Context, *clusterdir.Run, clusterdir.View) error) {
		steps = append(steps, clusterdir.Step{Title: title, OnlyCopiesHere: due.onlyHere,
			Do: func(ctx context.Context) error { return withActiveNode(ctx, r, do) }})
	}
	copyStep := copyIfDue
	if due.backup {
		copyStep = copyAndOpen
		add("Take a backup.", take)
	}
	if due.copy {
		add("Copy the newest backup to "+r.Dir.Path(CopiesDir)+".", copyStep)
	}
	if due.rehearsal {
		add("Test its restore in a temporary server on this computer.", server.rehearse)
	}
	return steps, nil
}

func overdueWork(ctx context.Context, r *clusterdir.Run, v clusterdir.View) (overdue, error) {
	state, err := observe(r, v)
	if err != nil || state.settings == nil {
		return overdue{}, err
	}
	switch {
	case r.IsAdmin():
		return overdueHere(ctx, r, v, state), ctx.Err()
	case state.awaitsTimer():
		return overdue{}, nil
	}
	return state.overdue(), nil // Other roles cannot see what the admins' computers lack.
}

// overdueHere adds the steps that close the gaps of [Assess].
func overdueHere(ctx context.Context, r *clusterdir.Run, v clusterdir.View, state observedState) overdue {
	gaps := assess(searchCopies(ctx, r, v, state), shares.Read(r, v)).due
	clocksDisagree := time.Since(state.active.Status.Time).Abs() > maxLate
	if clocksDisagree { // A new backup would not seem recent either.
		gaps = overdue{}
	}
	if gaps.copy || state.overdue() != (overdue{}) {
		state.readSinks(ctx, v)
	}
	due := state.overdue()
	due.onlyHere = due == overdue{} && gaps == overdue{copy: true}
	due.backup = due.backup || gaps.backup
	due.copy = due.copy || gaps.copy
	due.rehearsal = due.rehearsal || gaps.rehearsal
	return due
}

// copyIfDue looks again, because an earlier step may have copied a backup, or erased the machine that had the archives.
func copyIfDue(ctx context.Context, r *clusterdir.Run, v clusterdir.View) error {
	due, err := overdueWork(ctx, r, v)
	if err != nil || !due.copy {
		return err
	}
	if !due.backup {
		return copyNewest(ctx, r, v)
	}
	if err := take(ctx, r, v); err != nil {
		return err
	}
	return copyAndOpen(ctx, r, v)
}

// copyAndOpen fails if the directory's key does not open a backup that was just taken, because another one would not help.
func copyAndOpen(ctx context.Context, r *clusterdir.Run, v clusterdir.View) error {
	if err := copyNewest(ctx, r, v); err != nil {
		return err
	}
	archive, err := Archive(r.Dir, "")
	if err != nil {
		return err
	}
	identities, err := credentials.ReadIdentities(r, clusterdir.BackupKey)
	if err != nil {
		return err
	}
	file, err := os.Open(archive)
	if err != nil {
		return err
	}
	defer file.Close()
	if _, err := age.Decrypt(file, identities...); err != nil {
		return hints.With(fmt.Errorf("cannot decrypt %s: %w", archive, err), wrongKeyHint(r.Dir, identities))
	}
	return nil
}

func (state observedState) overdue() overdue {
	rehearsal := canRehearse && state.needsRehearsal()
	backup := state.needsBackup() || rehearsal // An earlier archive may have other recipients.
	leavesBackupOnNode := backup && !state.settings.InStore
	return overdue{backup: backup, copy: state.needsCopy() || leavesBackupOnNode || rehearsal, rehearsal: rehearsal}
}

// readSinks corrects the nodes' memory, since new machines remember nothing, and a sink may have been exchanged.
func (state *observedState) readSinks(ctx context.Context, v clusterdir.View) {
	offers, _ := state.offers(ctx, v) // The steps report a sink that fails.
	state.taken = operator.BackupEvent{}
	state.learn(offers)
}
