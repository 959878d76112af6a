package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/progress"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/lockout"
)

// awaitStep waits for all that happens without further people. skipsSilent says when it gives up on silent nodes.
func (u *up) awaitStep(skipsSilent func(clusterdir.View) bool) clusterdir.Step {
	return u.stepUntil(u.awaitTitle(), func(v clusterdir.View) []string { return u.unsettled(v, skips{silentNodes: skipsSilent(v)}) })
}

// awaitStandbysStep does not wait for the votes of the standbys, because autopilot grants them only after ten seconds. A
// backup and its test fill that time, and [up.awaitVotesStep] follows them.
func (u *up) awaitStandbysStep() clusterdir.Step {
	return u.stepUntil(u.awaitTitle(), func(v clusterdir.View) []string { return u.unsettled(v, skips{votes: true}) })
}

// awaitsVote reports whether a standby has come to the last state of its join, which follows its verification.
func awaitsVote(n clusterdir.Node) bool {
	return n.Is(operator.ServerStandby) && n.Status.Join != nil && n.Status.Join.State == string(cluster.Listed)
}

func (u *up) awaitVotesStep() clusterdir.Step {
	return u.stepUntil("Wait until the standbys have become voters.", func(v clusterdir.View) []string { return u.unsettled(v, skips{}) })
}

// stepUntil waits until there is no reason to, and then opens the lease if the cluster allows that.
func (u *up) stepUntil(title string, reasonsToWait func(clusterdir.View) []string) clusterdir.Step {
	return clusterdir.Step{Title: title, Do: func(ctx context.Context) error {
		v, err := u.await(ctx, reasonsToWait)
		if err != nil {
			return err
		}
		if err := cmp.Or(u.checkRoomToUnseal(v), u.checkRecognized(v)); err != nil {
			return err
		}
		if len(u.untriedExpired(v)) > 0 {
			return nil
		}
		if !v.IsEstablished() {
			return u.waitForHolders(v)
		}
		if err := u.checkNoneIsLost(v); err != nil {
			return err
		}
		if lockout.LoginsHaveExpired(ctx, u.Run, v) {
			return nil
		}
		return u.openLease(ctx, v)
	}}
}

// awaitAllStep precedes a removal. Otherwise the members would leave while their successors are sealed, and have no data.
func (u *up) awaitAllStep() clusterdir.Step {
	return clusterdir.Step{Title: u.awaitTitle(), Do: func(ctx context.Context) error {
		v, err := u.await(ctx, func(v clusterdir.View) []string { return u.unsettled(v, skips{}) })
		if err != nil {
			return err
		}
		return cmp.Or(u.checkNoneIsLost(v), u.checkRecognized(v), u.checkUnsealed(v))
	}}
}

// checkNoneIsLost returns an error if neither time nor key holders can bring a node of the directory back.
func (o *observer) checkNoneIsLost(v clusterdir.View) error {
	problems := []error{v.CheckUnlocked(o.Dir), v.CheckForeign(o.Dir, v.Describes)}
	for _, n := range v.Select(v.Describes) {
		if v.IsFalselyRemoved(n) {
			problems = append(problems, clusterdir.FalseRemovalError(o.Dir, n))
		}
	}
	return errors.Join(problems...)
}

func (u *up) awaitTitle() string {
	if u.Provider.Cluster().NeedsHolders {
		return "Wait until the nodes are verified members, and give your key share to each sealed server."
	}
	return "Wait until the nodes are verified members, and fetch your key share if they have one."
}

const noneServes = "no node serves"

// skips is what a step does not wait for.
type skips struct{ silentNodes, votes bool }

// unsettled says what the nodes lack, unless that is only the shares of other holders, a recovery key or a replacement.
func (o *observer) unsettled(v clusterdir.View, skip skips) []string {
	var reasons []string
	started := len(v.Nodes) - len(v.Select(v.IsDismissed))
	if size := o.Provider.Cluster().Size; started < size && !skip.silentNodes {
		reasons = append(reasons, fmt.Sprintf("%d of %d machines have started", started, size))
	}
	needsPeople := func(n clusterdir.Node) bool {
		isSealed := n.AwaitsHolders() || n.IsSealedOnPurpose()
		return isSealed && !v.IsLeftOut(n) || n.IsLocked()
	}
	lacksQuorum := !v.Serves() && slices.ContainsFunc(v.Nodes, needsPeople)
	for _, n := range v.Nodes {
		waitsForOthers := n.WaitsForLeader() || n.Is(operator.ServerRemoved)
		switch {
		case !v.Describes(n), notReadyReason(v, n) == "", n.IsLocked(), n.IsForeign(), n.IsSealedOnPurpose(), v.IsFalselyRemoved(n):
		case n.Answers() && v.IsLeftOut(n), o.awaitsLockOut(v, n), o.awaitsRenewal(v, n), n.IsUnrecognized():
		case n.AwaitsHolders() && !o.unsealer.owesShare(n):
		case lacksQuorum && waitsForOthers:
		case v.IsDismissed(n) && v.Serves():
		case skip.silentNodes && !n.Answers(), skip.votes && awaitsVote(n):
		default:
			reasons = append(reasons, nodeReason(v, n))
		}
	}
	needsRenewal := len(o.untriedExpired(v)) > 0 || slices.ContainsFunc(v.Nodes, clusterdir.Node.IsUnrecognized)
	if len(reasons) == 0 && !v.Serves() && !lacksQuorum && !needsRenewal {
		reasons = append(reasons, noneServes)
	}
	return reasons
}

func nodeReason(v clusterdir.View, n clusterdir.Node) string {
	return n.Name + ": " + notReadyReason(v, n)
}

// withoutConnectionErrors is for the time in which an unreachable node may simply be booting.
func withoutConnectionErrors(v clusterdir.View, reasons []string) []string {
	brief := slices.Clone(reasons)
	for _, n := range v.Select(clusterdir.Node.IsUnreachable) {
		if i := slices.Index(brief, nodeReason(v, n)); i >= 0 {
			brief[i] = n.Name + ": the node does not answer yet"
		}
	}
	return brief
}

// notReadyReason also asks the cluster's list, because a node that cannot read the list yet takes itself for a voter. If no
// node has read it, none counts.
func notReadyReason(v clusterdir.View, n clusterdir.Node) string {
	if own := n.NotReadyReason(); own != "" {
		return own
	}
	if !isFullMember(v, n) {
		return "the cluster does not list the node as a voter yet"
	}
	return ""
}

// isFullMember reports whether a node serves, and the cluster lists it as a voter or a spare.
func isFullMember(v clusterdir.View, n clusterdir.Node) bool {
	counts := func(m operator.Member) bool { return m.NodeID == n.Status.NodeID && (m.Voter || n.MayBeSpare()) }
	return n.Serves() && slices.ContainsFunc(v.Members(), counts)
}

// awaitService waits until a node serves, also for its key holders.
func (u *up) awaitService(ctx context.Context, wanted clusterdir.Node) error {
	_, err := u.await(ctx, func(v clusterdir.View) []string {
		for _, n := range v.Nodes {
			if n.Address == wanted.Address && !n.Serves() {
				return []string{nodeReason(v, n)}
			}
		}
		return nil
	})
	return err
}

// listAge exceeds the time for which a node repeats its list of members without asking the leader again.
const listAge = 15 * time.Second

// untilNoticed makes the last removal last until the nodes have noticed, so that the next round does not take a removed
// member for a stranger.
func (u *up) untilNoticed(removals []Action) []Action {
	if len(removals) == 0 {
		return nil
	}
	listsTooMany := func(n clusterdir.Node) bool {
		return n.Serves() && n.Status.Members != nil && len(n.Status.Members.List) > u.Provider.Cluster().Size
	}
	steps := slices.Clone(removals)
	last := &steps[len(steps)-1]
	remove := last.Do
	last.Do = func(ctx context.Context) error {
		if err := remove(ctx); err != nil {
			return err
		}
		for range wait.Every(lookPace).For(listAge).Attempts(ctx) {
			v, err := u.unsealer.observe(ctx)
			if err != nil || !slices.ContainsFunc(v.Nodes, listsTooMany) {
				return err
			}
		}
		return ctx.Err()
	}
	return steps
}

// await shows the faults and the reasons to wait, until there is no reason. Its time limit begins anew with each new one.
func (u *up) await(ctx context.Context, reasonsToWait func(clusterdir.View) []string) (clusterdir.View, error) {
	defer u.Progress.Show()
	seen := map[any]bool{}
	progressed := time.Now()
	outage := commonFailure{size: u.Provider.Cluster().Size}
	note := func(key any) {
		if !seen[key] {
			seen[key] = true
			progressed = time.Now()
		}
	}
	for range wait.Every(lookPace).Attempts(ctx) {
		v, err := u.unsealer.poll(ctx)
		reasons := reasonsToWait(v)
		if err != nil {
			reasons = []string{"cannot look at the cluster: " + hints.Render(err)}
		}
		if len(reasons) == 0 || ctx.Err() != nil {
			return v, ctx.Err()
		}
		faults := v.Diagnose(u.Dir)
		reasons = unexplained(v, faults, reasons)
		if u.isShutOut(v) {
			return v, u.lacksKeysError()
		}
		isOverdue := time.Since(progressed) > faultInterval
		if isOverdue {
			u.showWait(faults, reasons)
		} else {
			u.showWait(faults, withoutConnectionErrors(v, reasons))
		}
		if err := outage.check(v, faults); err != nil {
			return v, err
		}
		for _, f := range faults {
			note(keyOf(f))
		}
		for _, reason := range reasons {
			note(progress.Kind(reason))
		}
		if time.Since(progressed) > faultInterval {
			u.reportUnreachable(ctx, v)
		}
		if time.Since(progressed) > u.Options.Timeout {
			return v, u.timeoutError(ctx, v, append(faults.Lines(), reasons...))
		}
	}
	return clusterdir.View{}, ctx.Err()
}
