package reconcile

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
)

// Approval says whether a run may carry out its plans.
type Approval struct {
	// DryRun means that the run only shows its first plan.
	DryRun bool
	// Confirm shows a plan, and returns nil if it may be carried out.
	Confirm func(commandline.Plan) error
	// Choose returns a person's answer, or else the first one, which does no harm. It may be nil.
	Choose func(question string, answers ...string) (string, error)
}

// Outcome is what a run has last seen.
type Outcome struct {
	View  clusterdir.View
	Steps int // that it has carried out
	Tasks []clusterdir.Task
	// Waits means that the cluster is not complete until the tasks are done.
	Waits bool
	// Unfinished says what is still due, or could not be checked, although no step is left to try. It may be nil.
	Unfinished error
}

// up is one run. It has an [observer] look and a [planner] decide, and carries the plans out. Only it writes anything.
type up struct {
	*observer
	Approval
	runState
	// abort ends the run, when another one has taken the cluster's lock.
	abort context.CancelCauseFunc
}

// runState is what a run has done so far. A planner gets a copy.
type runState struct {
	done []string // the titles of the steps
	used optionSet
	// reverts means that this run has found the directory to undo a change on purpose.
	reverts bool
	// mayHaveReplaced means that the same command line could erase a machine for a second time.
	mayHaveReplaced bool
	// confirmed is the directory as the last plan that has shown its changes, or applied it, has found it. It may be nil.
	confirmed *version
	// hasApplied means that this run has begun to change the cluster to match the directory.
	hasApplied bool
	// replaced are the machines whose successors this run has started.
	replaced []string
	// restores means that this run has found a restore to do or to finish.
	restores bool
	// triedToKeepImage ends the attempts, because a failure of that step does not end the run.
	triedToKeepImage bool
	triedStores      bool
	// contradictions are those of the last plan.
	contradictions derived.Differences
	// renewedHolders means that the key holders' copies of the directory lack their new certificates.
	renewedHolders bool
	// lockOutFailure ends the run after its other steps.
	lockOutFailure error
	// unfinished is that of the last plan, if it had nothing to do.
	unfinished error
	// hasBegunRestore means that this run has recorded the beginning of its restore.
	hasBegunRestore bool
}

// maxRounds is enough to renew what has expired, to replace keys, to revive a cluster, to change it, to tidy up after a first
// start, and to look again.
const maxRounds = 15

// Up brings the cluster of a directory into the state that the directory describes.
func Up(ctx context.Context, r *clusterdir.Run, o Approval) (Outcome, error) {
	return withRun(ctx, r, o, (*up).reconcile)
}

// withRun calls do with the directory's lock, and releases the cluster's lock afterwards.
func withRun[T any](ctx context.Context, r *clusterdir.Run, o Approval, do func(*up, context.Context) (T, error)) (none T, _ error) {
	if _, err := r.Dir.Proxy(); err != nil {
		return none, err
	}
	if !o.DryRun {
		unlock, err := r.Dir.Lock()
		if err != nil {
			return none, err
		}
		defer unlock()
	}
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	u := &up{observer: newObserver(r.With(r.Options)), Approval: o, abort: abort}
	defer u.unsealer.close()
	defer u.closeLease()
	return do(u, ctx)
}

func (u *up) reconcile(ctx context.Context) (Outcome, error) {
	err := u.rounds(ctx)
	pending, waits := errors.AsType[*clusterdir.Pending](err)
	if err != nil && !waits {
		return Outcome{}, u.afterReplacement(err)
	}
	if u.lockOutFailure != nil && !waits {
		return Outcome{}, u.lockOutFailure
	}
	u.Progress.Begin("", "Looking for what is left to do.")
	if err := u.recordAuditHeads(ctx, u.unsealer.lastView()); err != nil {
		return Outcome{}, err
	}
	return u.outcome(ctx, pending)
}

func (u *up) rounds(ctx context.Context) error {
	if err := u.restoreNodeNames(); err != nil {
		return err
	}
	var previous []string
	for range maxRounds {
		u.Progress.Begin("", "Comparing the cluster with its directory.")
		p, err := u.nextPlan(ctx)
		if err != nil {
			return err
		}
		if err := u.keepFindings(p); err != nil {
			return err
		}
		if err := u.writeSealFiles(ctx, p); err != nil {
			return err
		}
		u.excuseMissingCopies(p)
		if len(p.actions) == 0 && p.blocked != nil {
			return p.blocked
		}
		failedOnce := p.unfinished != nil && u.unfinished == nil
		if len(p.actions) == 0 && failedOnce { // A check may have met an election, or a login that had just ended.
			u.unfinished = p.unfinished
			continue
		}
		if len(p.actions) == 0 {
			u.unfinished = p.unfinished
			if err := u.updateDerivedFiles(p); err != nil {
				return err
			}
			return u.recordUnchanged(ctx, p)
		}
		isLost, err := u.askWhetherLost(p)
		if err != nil {
			return err
		}
		if isLost {
			continue
		}
		repeatsChange := p.privilege() > readOnly && slices.Equal(p.titles(), previous)
		if repeatsChange {
			break
		}
		previous = p.titles()
		if err := u.approve(ctx, p); err != nil {
			return err
		}
		if err := u.carryOut(ctx, p); err != nil {
			return err
		}
		u.use(p.uses)
	}
	return hints.With(fmt.Errorf("all steps have succeeded, but this one is due again: %s", previous[0]),
		u.Dir.Command("status")+" shows the cluster")
}

// nextPlan observes, compares and plans. Before that, it catches up on what other runs have left: keys, recoveries and a restore.
func (u *up) nextPlan(ctx context.Context) (*plan, error) {
	digest, err := digestOf(u.Dir)
	if err != nil {
		return nil, err
	}
	v, err := u.lookWithAllKeys(ctx)
	if err != nil {
		return nil, err
	}
	if err := checkNames(u.Run, v); err != nil {
		return nil, err
	}
	if u.mayWrite() {
		if err := u.Dir.RecordRecoveries(v.Recoveries); err != nil {
			return nil, err
		}
	}
	restore, err := u.restoreSteps(ctx, v)
	if err != nil {
		return nil, err
	}
	if overdue, err := u.planOverdue(ctx, v, len(restore) > 0); overdue != nil || err != nil {
		return overdue, err
	}
	return u.planAfterLease(ctx, v, digest, u.unsealer.observe, func(v clusterdir.View) (*plan, error) {
		seen, err := u.observe(ctx, v, digest)
		if err != nil {
			return nil, err
		}
		due := comparison.Of(ctx, u.Run, v)
		for _, doubt := range due.Doubts {
			u.SayOnce("warning: " + hints.Render(doubt))
		}
		p := &planner{Run: u.Run, observation: seen, due: due, earlier: u.runState, steps: u, parts: parts{restore: restore}}
		if err := p.planParts(ctx); err != nil {
			return nil, err
		}
		return p.plan(), nil
	})
}

// keepFindings keeps what a plan has found out, whether or not it is carried out.
func (u *up) keepFindings(p *plan) error {
	if p.isOverdue || p.has(kindCopy) {
		return nil
	}
	u.Image = p.image
	u.reverts = p.reverts
	u.contradictions = p.contradictions
	if p.group != nil && p.group.CopyRecord != nil && !u.DryRun {
		_ = p.group.CopyRecord() // A read-only directory does without.
	}
	return u.recordSeal(p)
}

// excuseMissingCopies keeps the dry run of a fresh clone, as in CI, from reporting steps for a cluster that needs none.
func (u *up) excuseMissingCopies(p *plan) {
	hasOtherWork := slices.ContainsFunc(p.actions, func(a Action) bool { return !a.OnlyCopiesHere })
	if !u.DryRun || hasOtherWork {
		return
	}
	for _, title := range p.titles() {
		u.Say("warning: this computer lacks a copy, so up would do this without --dry-run: " + title)
	}
	p.actions = nil
}

// mayWrite reports whether this run may change the directory.
func (u *up) mayWrite() bool { return !u.DryRun && u.IsAdmin() }

// approve finds all that is missing for a plan, and then asks.
func (u *up) approve(ctx context.Context, p *plan) error {
	if !u.IsAdmin() && u.DryRun {
		return u.Confirm(p.shown())
	}
	if !u.IsAdmin() && p.privilege() > readOnly {
		name, role := u.Access.Person()
		return hints.With(fmt.Errorf("this plan needs an admin, and %s has the role %s", name, role),
			"pass --dry-run to see it; a key holder runs "+u.Dir.Command("unseal"))
	}
	u.Progress.Begin("", "Checking that the plan can be carried out.")
	problems := []error{u.tryStores(ctx, p), u.checkClientListener(p)}
	for _, s := range p.actions {
		if s.Check != nil {
			problems = append(problems, s.Check(ctx))
		}
	}
	if err := errors.Join(problems...); err != nil {
		if u.DryRun {
			_ = u.Confirm(p.shown()) // It only prints the plan.
		}
		return fmt.Errorf("the plan cannot be carried out, so it was not begun:\n%w", err)
	}
	if len(u.done) > 0 && p.privilege() == readOnly {
		return nil // The first plan has announced the wait and the use of the share.
	}
	if p.changes != "" || p.privilege() == apply {
		u.confirmed = &p.version
	}
	return u.Confirm(p.shown())
}

func (u *up) carryOut(ctx context.Context, p *plan) error {
	if err := u.checkUnedited(p.version); err != nil {
		return err
	}
	if u.lease != nil && p.privilege() > readOnly {
		u.Progress.Begin("", "Taking the cluster's lock.")
		if err := u.claim(ctx); err != nil {
			return err
		}
	}
	if err := u.updateDerivedFiles(p); err != nil {
		return err
	}
	backups.PrepareFolder(ctx, u.Run)
	replaces := p.uses&machineOptions != 0 && len(u.Options.Replace) > 0 && u.Options.Restore == ""
	replacesFrom := slices.IndexFunc(p.actions, Action.replaces) // -1: an earlier run may have begun
	if p.createsAll {
		u.unsealer.expectEmptyNodes()
	}
	stop := u.unsealer.start(ctx)
	defer stop()
	stopWatching := u.watchFaults(ctx)
	defer stopWatching()
	for i := range p.actions {
		if replaces && i >= replacesFrom {
			u.mayHaveReplaced = true
		}
		if err := u.announced(ctx, p, i, func(ctx context.Context) error { return u.doWatched(ctx, p, i) }); err != nil {
			u.unsealAfterFailure(ctx, p.actions[i].Kind)
			return err
		}
		if replaces && !p.createsAfter(i) {
			u.replaced = u.Options.Replace
		}
	}
	u.triedToKeepImage = u.triedToKeepImage || p.has(kindKeepImage)
	return nil
}

// unsealAfterFailure gives the share to a server that has just restarted with its previous configuration or image.
func (u *up) unsealAfterFailure(ctx context.Context, kind Kind) {
	restartsServers := kind == kindReload || kind == kindRollout
	if restartsServers && u.Provider.Cluster().NeedsHolders && ctx.Err() == nil {
		_, _ = u.unsealer.poll(ctx) // The step's own error matters more.
	}
}

// announced calls do for one action of a plan, and shows its beginning and its end.
func (u *up) announced(ctx context.Context, p *plan, i int, do func(context.Context) error) error {
	began := time.Now()
	title := p.actions[i].Title
	number := p.stepsDone + i + 1
	label := fmt.Sprintf("[%d/%d]", number, p.stepsDone+len(p.actions))
	u.Progress.Begin(label, title)
	u.Say(label + " " + title)
	if err := do(ctx); err != nil {
		return u.explain(ctx, number, err)
	}
	u.Say(fmt.Sprintf("%s Done in %s.", label, time.Since(began).Round(time.Second)))
	u.done = append(u.done, title)
	return nil
}

// doWatched never ends a bake, a rollout or a reload because of failing servers, since that step may be their repair.
func (u *up) doWatched(ctx context.Context, p *plan, i int) error {
	if p.actions[i].Kind != kindCreate {
		return u.do(ctx, p, i)
	}
	return u.unlessAllFail(ctx, func(ctx context.Context) error { return u.do(ctx, p, i) })
}

func (u *up) do(ctx context.Context, p *plan, i int) error {
	kind := p.actions[i].Kind
	if kind.privilege() == apply {
		if err := u.beginRestore(p); err != nil {
			return err
		}
		u.hasApplied = true
	}
	if kind.privilege() < apply || u.lease == nil {
		return p.guard.Do(ctx, p.actions[i:])
	}
	if err := u.recordAttempt(ctx, p.version); err != nil {
		return err
	}
	if p.actions[i].StopsCluster { // The wait for the cluster opens another lease. Until then, each node refuses a second run.
		u.closeLease()
		u.lease = nil
		return p.guard.Do(ctx, p.actions[i:])
	}
	if err := p.guard.Do(ctx, p.actions[i:]); err != nil {
		return err
	}
	return u.recordEffect(ctx, p.version, kind)
}

func (u *up) explain(ctx context.Context, number int, err error) error {
	if cause := context.Cause(ctx); errors.Is(cause, quorum.ErrTakenOver) {
		return cause
	}
	again := "run the command again to continue"
	if u.mayHaveReplaced {
		again += ", but without --replace-machine if that machine has been installed anew"
	}
	if ctx.Err() != nil {
		return hints.With(fmt.Errorf("interrupted in step %d", number), again)
	}
	return hints.With(fmt.Errorf("step %d has failed: %w", number, err), "when you have fixed the cause, "+again)
}
