package bootstrap

import (
	"context"
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/cluster"
)

// awaitOthers waits until [run.checkOthers] passes. After the limit it does without a few unreachable instances, if the
// stores can show that they belong to no cluster.
func (r *run) awaitOthers(ctx context.Context) error {
	err := r.until(ctx, r.Limits.Others, r.checkOthers)
	if !isUnreachableMinority(err) || !r.storesRevealClusters() {
		return err
	}
	r.ignoresUnreachable = true
	r.Print("the lock and the backups decide whether a cluster exists: " + page.Printable(hints.Line(err)))
	return nil
}

// storesRevealClusters reports whether an existing cluster would stop this run even if none of its members responds. Its
// founder holds the lock for ever, and [run.checkEarlier] finds its backups unless node.hcl tells it to ignore some.
func (r *run) storesRevealClusters() bool {
	return r.LockStore != nil && !r.Identity.IsFounder() && len(r.Backups) > 0 && len(r.config.Replaces) == 0
}

func isUnreachableMinority(err error) bool {
	return errors.As(err, new(cluster.UnreachableMinorityError))
}

// checkOthers checks that this instance is meant to serve, and that no other member is initialised. All have to
// respond: one that does not may be the cluster.
func (r *run) checkOthers(ctx context.Context) error {
	if err := r.admitted(ctx); err != nil {
		return err
	}
	initialized, err := r.Others(ctx)
	if len(initialized) > 0 {
		return nothingToDo(fmt.Sprintf("the cluster exists already: %s is initialised. This node joins it", initialized[0]))
	}
	if err == nil || r.ignoresUnreachable && isUnreachableMinority(err) {
		return nil
	}
	return hints.With(fmt.Errorf("cannot tell whether another member is initialised: %w", err), "start the missing members, or remove them from the join block")
}

func (r *run) admitted(ctx context.Context) error {
	if r.Admit == nil {
		return nil
	}
	if err := r.Admit(ctx); err != nil {
		return fmt.Errorf("this node initialises a cluster only when its instance is in service: %w", err)
	}
	return nil
}
