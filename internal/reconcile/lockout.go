package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/clusterdir/lockout"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
)

// This file replaces keys of the directory, and has the cluster stop trusting the earlier ones.

// keyChange is the part of the [parts] that concerns replaced keys.
type keyChange struct {
	// replacesKeys means that the steps for the keys outdate the image, node.hcl or the certificates.
	replacesKeys bool
	// onlyRestates means that those steps repeat the keys in the platform's file, and replace none.
	onlyRestates bool
	// onlyRenews means that those steps give the present CAs later end dates.
	onlyRenews bool
	// isRequested means that those steps are what --replace-key asks for.
	isRequested bool
}

// lookWithAllKeys refuses a copy that lacks keys of the cluster, or recovers them.
func (u *up) lookWithAllKeys(ctx context.Context) (clusterdir.View, error) {
	v, err := comparison.Observe(ctx, u.diagnose)
	if err != nil {
		return v, err
	}
	escrow, found := lockout.LaterKeys(u.Run, v)
	if !found {
		return v, nil
	}
	if !u.Options.AllowOutdated {
		return v, u.lacksKeysError()
	}
	step, err := keys.Recover(u.Run, escrow)
	if err != nil && v.Serves() { // A certificate on one node must not stop the admins whom the others admit.
		u.SayOnce("warning: " + hints.Render(err))
		return v, nil
	}
	if err != nil {
		return v, err
	}
	if err := u.Confirm(commandline.Plan{Steps: []string{step.Title}}); err != nil {
		return v, err
	}
	if err := step.Do(ctx); err != nil {
		return v, err
	}
	u.done = append(u.done, step.Title)
	return u.lookWithAllKeys(ctx)
}

func (o *observer) lacksKeysError() error {
	return hints.With(fmt.Errorf("this copy of %s is outdated: the cluster's keys have been replaced since", o.Dir),
		"pull the directory, or undo the revert of its keys; if that version is lost, run "+o.RepeatWith("--allow-outdated"))
}

// isShutOut reports whether the nodes refuse this copy's keys. Machines that were off show that only during a wait.
func (o *observer) isShutOut(v clusterdir.View) bool {
	_, lacksKeys := lockout.LaterKeys(o.Run, v)
	return lacksKeys && !v.Serves()
}

// planKeys follows [planner.planPeople].
func (p *planner) planKeys() (err error) {
	p.replacesKeys = keys.NeedsGeneration(p.Run)
	if p.replacesKeys && p.losesShares == nil {
		return nil
	}
	if err := p.due.Failed.Untrusted; err != nil {
		return err
	}
	serves := p.view.IsEstablished() && len(p.restore) == 0
	allAnswer := len(p.view.Select(clusterdir.Node.Answers)) == len(p.view.Nodes) && !slices.ContainsFunc(p.view.Nodes, clusterdir.Node.IsLocked)
	mayChange := p.losesShares == nil && p.view.Tear().CheckStop() == nil
	isSettled := serves && mayChange && allAnswer && len(p.due.Untrusted.Sentences()) == 0
	var steps []clusterdir.Step
	switch {
	case p.Options.ReplaceKey != "":
		steps, err = p.requestedReplacement(isSettled)
		p.isRequested = len(steps) > 0
	case mayChange && p.stale == nil && len(p.due.Renewals) > 0 && p.view.CheckOwnClock() == nil:
		steps = p.due.Renewals
		p.onlyRenews = true
	case isSettled:
		steps, err = keys.RemoveRetiredRoot(p.Run)
	case derived.NeedsWiderRoot(p.Run, p.record, p.view):
		steps = append(steps, keys.ConstrainRootAgain(p.Dir, p.view))
	}
	if mayChange && err == nil && len(steps) == 0 {
		steps = p.due.Restated
		err = p.due.Failed.Restated
		p.onlyRestates = true
	}
	p.keys = slices.Concat(p.keys, steps)
	p.replacesKeys = len(steps) > 0
	return err
}

func (p *planner) requestedReplacement(isSettled bool) ([]clusterdir.Step, error) {
	steps, err := keys.Replace(p.Run, p.view)
	if err != nil || len(steps) == 0 {
		return nil, err
	}
	if !isSettled {
		return nil, hints.With(errors.New("a key is replaced only while the cluster serves, and all nodes answer and have the present keys"),
			"first run "+p.Dir.Command("up"))
	}
	return steps, p.stale
}

// lockOut comes before the bake, which may take long, and before any machine gets a certificate of the new keys.
func (p *planner) lockOut() []Action {
	if !p.established || len(p.restore) > 0 || p.stale != nil || p.earlier.lockOutFailure != nil {
		return nil
	}
	work := p.due.Untrusted
	sendsCAs := p.machines.Group == nil // A cloud's nodes get them with their image.
	if !sendsCAs {
		work.OtherCAs = nil
	}
	title := strings.Join(work.Sentences(), " ")
	if p.mode == replacingKeys && !p.onlyRestates {
		title = "Let the server and the nodes trust only the present CAs. If the login CA is new, revoke the earlier tokens."
	}
	if p.mode == replacingKeys && p.onlyRenews {
		title = "Give the server's logins and the nodes the renewed CAs. No server restarts."
	}
	if title == "" {
		return nil
	}
	return actions(kindAccess, clusterdir.Step{Title: title, Do: func(ctx context.Context) error { return p.steps.runLockOut(ctx, sendsCAs) }})
}

// runLockOut postpones its failure once the keys are safe, because later steps may repair a node, or take a backup.
func (u *up) runLockOut(ctx context.Context, sendsCAs bool) error {
	failure := u.retryWhileBusy(ctx, func() error { return u.lockOutOfServer(ctx) })
	if sendsCAs {
		ofNodes := u.retryWhileBusy(ctx, func() error { return lockout.OfNodes(ctx, u.Run, u.runner()) })
		failure = errors.Join(failure, ofNodes)
	}
	v, err := u.unsealer.observe(ctx)
	if err != nil || !lockout.HasEscrow(u.Dir, v) {
		return cmp.Or(failure, err)
	}
	if missed := v.Select(func(n clusterdir.Node) bool { return !n.Answers() || n.IsLocked() }); len(missed) > 0 {
		u.Say("warning: the earlier keys may still count on " + clusterdir.List(missed) + ", until a later run reaches them")
	}
	if failure != nil {
		u.lockOutFailure = hints.With(fmt.Errorf("the cluster may still trust earlier keys: %w", failure),
			u.Dir.CommitAdvice("commit the directory; ")+"when you have fixed the cause, run "+u.Dir.Command("up"))
		u.Say("warning: " + hints.Render(u.lockOutFailure))
	}
	return nil
}

func (u *up) lockOutOfServer(ctx context.Context) error {
	if u.lease == nil || !lockout.ChangesRoles(u.Dir) {
		return nil
	}
	own, err := lockout.OwnAccessor(ctx, u.lease.key.API.Read)
	if err != nil {
		return err
	}
	return lockout.OfServer(ctx, u.Run, own)
}

// awaitsLockOut reports whether a node's agent may be unable to log in until the next round has signed for it, or has
// looked at the roles for the first time.
func (o *observer) awaitsLockOut(v clusterdir.View, n clusterdir.Node) bool {
	if !n.Serves() || !v.IsEstablished() || keys.Generation(o.Dir) == "" {
		return false
	}
	return o.lease == nil || lockout.IsUnsigned(o.Dir, n)
}

func (p *planner) updateAgentPolicy() []Action { return actions(kindRenew, p.due.AgentPolicy...) }

func (p *planner) updateProvisioners() []Action { return actions(kindAccess, p.due.Provisioners...) }
