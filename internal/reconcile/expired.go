package reconcile

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/clusterdir/lockout"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
)

// This file renews what has expired. Every other plan needs a login, which is impossible until then.

// planOverdue returns the plan for the first of these that has expired, or nil: the directory's CAs, the nodes' CAs and
// certificates, and the CAs in the login roles. Each depends on those before it.
func (u *up) planOverdue(ctx context.Context, v clusterdir.View, beginsRestore bool) (*plan, error) {
	if !u.IsAdmin() || v.CheckOwnClock() != nil {
		return nil, nil
	}
	renewal := keys.PlanRenewal(u.Run)
	expired := u.untriedExpired(v)
	switch {
	case renewal.IsOverdue:
		return u.planAlone(v, renewal.Steps, commitWarning(u.Dir)...)
	case beginsRestore:
		return nil, nil
	case len(expired) > 0:
		if err := u.checkTakesCAs(expired); err != nil {
			return nil, err
		}
		return u.planAlone(v, []clusterdir.Step{u.renewNodesStep(expired)})
	}
	return u.planLogins(ctx, v)
}

// planAlone returns a plan that applies nothing else of the directory.
func (u *up) planAlone(v clusterdir.View, steps []clusterdir.Step, warnings ...string) (*plan, error) {
	current, err := u.readVersion()
	if err != nil {
		return nil, err
	}
	return &plan{observation: observation{version: current, view: v}, actions: actions(kindRenew, steps...), guard: &Guard{},
		warnings: warnings, isOverdue: true, stepsDone: len(u.done)}, nil
}

// untriedExpired leaves out the nodes that this run has failed to renew, so that it can go on to replace them.
func (o *observer) untriedExpired(v clusterdir.View) []clusterdir.Node {
	if !o.IsAdmin() {
		return nil
	}
	return slices.DeleteFunc(lockout.Expired(o.Run, v), func(n clusterdir.Node) bool { return slices.Contains(o.triedToRenew, n.Address) })
}

// checkTakesCAs refuses a cloud's nodes whose CAs have expired. They read them from their image, and no new machine can
// join them.
func (u *up) checkTakesCAs(expired []clusterdir.Node) error {
	_, isGroup := u.Provider.(comparison.Applier)
	if !isGroup || !slices.ContainsFunc(expired, lockout.HasExpiredCA) {
		return nil
	}
	return hints.With(errors.New("the CAs in the machines' image have expired, so no new machine can join them"),
		"restore the last backup on new machines: see imagebuild help expired-ca")
}

func (u *up) renewNodesStep(expired []clusterdir.Node) clusterdir.Step {
	return clusterdir.Step{Title: comparison.DescribeExpired(expired), Do: func(ctx context.Context) error {
		signer, err := comparison.NewSigner(u.Run)
		if err != nil {
			return err
		}
		for _, n := range expired {
			u.triedToRenew = append(u.triedToRenew, n.Address)
			err := u.retryWhileBusy(ctx, func() error { return lockout.RenewNode(ctx, u.Run, u.runner(), signer, n) })
			if err != nil && ctx.Err() == nil {
				u.Say("warning: " + hints.Render(fmt.Errorf("cannot renew %s: %w", n.Name, err)))
			}
		}
		return ctx.Err()
	}}
}

// awaitsRenewal reports whether only the next round can make a node ready. A machine that was off shows that during a wait.
func (o *observer) awaitsRenewal(v clusterdir.View, n clusterdir.Node) bool {
	isExpired := slices.ContainsFunc(o.untriedExpired(v), func(e clusterdir.Node) bool { return e.Address == n.Address })
	return isExpired || n.Serves() && v.IsEstablished() && o.hasUntriedLogins()
}

// hasUntriedLogins reports whether the login roles may have expired, and this run has not logged in yet.
func (o *observer) hasUntriedLogins() bool {
	return o.lease == nil && keys.RolesMayHaveExpired(o.Run)
}

// checkRecognized ends a wait for nodes that this computer can verify only by certificates that have expired.
func (u *up) checkRecognized(v clusterdir.View) error {
	tasks := v.RecognitionTasks(u.Dir)
	if len(tasks) == 0 {
		return nil
	}
	return &clusterdir.Pending{Tasks: append(tasks, u.againTask())}
}
