package nodeops

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// recovery is a plan that is being executed.
type recovery struct {
	Runner
	Plan
	changes []Change                       // the last one of each node
	heldAt  map[*nodeclient.Node]time.Time // of the nodes that this recovery has held; zero: the node does not say
}

// Recover executes a plan, and stops at the first failure. It returns the last change of each node.
func (r Runner) Recover(ctx context.Context, p Plan) []Change {
	v := &recovery{Runner: r, Plan: p, heldAt: map[*nodeclient.Node]time.Time{}}
	steps := []func(context.Context) bool{v.hold, v.setPeers}
	switch p.Action {
	case messages.SetPeers:
		steps = append(steps, v.awaitElection, v.release, v.reset)
	case messages.Undo:
		steps = append(steps, v.awaitStart)
	}
	for _, step := range steps {
		if !step(ctx) {
			break
		}
	}
	return v.changes
}

// record notes the changes, and reports whether all have succeeded.
func (v *recovery) record(changes []Change) bool {
	for _, c := range changes {
		v.changes = slices.DeleteFunc(v.changes, func(old Change) bool { return old.Node == c.Node })
		v.changes = append(v.changes, c)
	}
	return !slices.ContainsFunc(changes, func(c Change) bool { return c.Err != nil })
}

// seen returns what a node must still be like, so that two recoveries cannot both go on.
func (v *recovery) seen(m Member) *messages.Seen {
	heldAt, heldHere := v.heldAt[m.Node]
	switch {
	case !heldHere:
		return surveyed(m)
	case heldAt.IsZero():
		return nil
	}
	return &messages.Seen{HeldAt: heldAt}
}

func surveyed(m Member) *messages.Seen {
	return &messages.Seen{HeldAt: m.Result.HeldAt, Members: m.Result.Raft.Members}
}

// hold stops the servers. If a node refuses, it starts the others again, because that node may have seen an active one.
func (v *recovery) hold(ctx context.Context) bool {
	changes := eachOf(ctx, v.Hold, func(ctx context.Context, m Member) Change {
		seen := surveyed(m)
		seen.Last = m.Result.Raft.Last
		return v.ask(ctx, m, operator.Recover, messages.RecoverParameters{Action: messages.Hold, Seen: seen})
	})
	for _, c := range changes {
		if c.Err == nil {
			v.heldAt[c.Node] = c.Result.HeldAt
		}
	}
	if v.record(changes) {
		return true
	}
	newlyHeld := where(v.Hold, func(m Member) bool {
		_, heldHere := v.heldAt[m.Node]
		return heldHere && !m.Result.Held
	})
	v.record(eachOf(ctx, newlyHeld, v.start))
	return false
}

func (v *recovery) start(ctx context.Context, m Member) Change {
	return v.ask(ctx, m, operator.Recover, messages.RecoverParameters{Action: messages.Release, Seen: v.seen(m)})
}

func (v *recovery) setPeers(ctx context.Context) bool {
	return v.record(eachOf(ctx, v.Plan.Recover, func(ctx context.Context, m Member) Change {
		p := messages.RecoverParameters{Action: v.Action, Peers: v.Peers, Copy: v.Copy, NoCopy: v.NoCopy, Seen: v.seen(m)}
		c := v.ask(ctx, m, operator.Recover, p)
		_, _ = nodeclient.Status(ctx, m.Node) // This computer learns who is left out, or else does so with the next command.
		return c
	}))
}

// awaitStart waits until the server runs. One that has returned to a copy may find no active node.
func (v *recovery) awaitStart(ctx context.Context) bool {
	runs := func(c cluster.Condition) bool { return !starting(c) }
	return v.record(eachOf(ctx, v.changes, func(ctx context.Context, c Change) Change { return v.confirm(ctx, c, runs) }))
}

// awaitElection waits until the recovered servers serve, and one of them is active. It waits for their key holders only
// if there is more to do.
func (v *recovery) awaitElection(ctx context.Context) bool {
	recovered := where(v.changes, func(c Change) bool { return slices.Contains(nodesOf(v.Plan.Recover), c.Node) })
	if len(recovered) == 0 {
		return true
	}
	isLastStep := len(v.Release)+len(v.Plan.Reset) == 0
	err := v.until(ctx, recovered[0].Node, func() error {
		now := surveyEach(ctx, nodesOf(v.Plan.Recover), messages.SurveyParameters{})
		for i, c := range recovered {
			s, _ := answerOf(now, c.Node)
			recovered[i].Result.Condition = s.Condition
		}
		return elected(now, isLastStep)
	})
	if err != nil {
		recovered[0].Err = err
	}
	return v.record(recovered)
}

// elected returns what the recovered nodes are still waiting for, or nil.
func elected(now []Member, leaveToHolders bool) error {
	withHolders := func(m Member) bool { return leaveToHolders && m.Result.Condition == cluster.AwaitsKeys }
	sealed := slices.ContainsFunc(now, withHolders)
	for _, m := range now {
		waitsForSealed := sealed && m.Result.Condition == cluster.Leaderless
		if !m.Result.Condition.Serves() && !withHolders(m) && !waitsForSealed {
			return errors.New("at " + m.Node.Address + ", " + describe(m.Result, m.Err))
		}
	}
	// The winner of an election counts as a standby for a moment.
	if !sealed && !slices.ContainsFunc(now, isActive) {
		return errors.New("no server is active")
	}
	return nil
}

func (v *recovery) release(ctx context.Context) bool {
	return v.record(eachOf(ctx, v.Release, func(ctx context.Context, m Member) Change {
		c := v.start(ctx, m)
		if c.Err != nil {
			return c
		}
		return v.confirm(ctx, c, intended)
	}))
}

func (v *recovery) reset(ctx context.Context) bool {
	return v.record(eachOf(ctx, v.Plan.Reset, func(ctx context.Context, m Member) Change {
		return v.Runner.Reset(ctx, m, messages.ResetParameters{KeepCopy: v.setsAside(m)})
	}))
}

// DiscardCopies deletes the copies of the Raft data on the members. One that has not answered is a failure.
func (r Runner) DiscardCopies(ctx context.Context, members []Member) ([]Change, error) {
	if _, err := oneCluster(members); err != nil {
		return nil, err
	}
	return eachOf(ctx, members, func(ctx context.Context, m Member) Change {
		if m.Err != nil {
			return Change{Node: m.Node, Err: m.Err}
		}
		return r.ask(ctx, m, operator.Recover, messages.RecoverParameters{Action: messages.Discard})
	}), nil
}
