package nodeops

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// Turn is an operation that may stop the server.
type Turn struct {
	Operation  string
	RiskQuorum bool
	// LiftsSeal lets a restart start the servers that were sealed on purpose.
	LiftsSeal bool
	// Parameters returns the operation's parameters; nil: they are the StopParameters.
	Parameters func(messages.StopParameters) any
	// Change changes one node, if that takes more than one request; nil: it does not. It returns when the node answers
	// again. [Runner.InTurn] then waits for the server.
	Change func(context.Context, NodeStep) Change
}

// NodeStep is the part of one node in a [Turn].
type NodeStep struct {
	Member // the node before its change
	Stop   messages.StopParameters
	All    []Member // the selected nodes before this change
	Last   bool     // no node is changed after this one
}

// InTurn changes one node after the other. It stops at the first node that fails, or after which a member is worse than
// before. It begins with the servers that do not serve, and ends with the active node, so that there is one election.
//
// A server that did not serve before may need the changes of the others, so it does not stop the turn. Its change
// fails at the end, unless it serves by then.
func (r Runner) InTurn(ctx context.Context, nodes []*nodeclient.Node, t Turn) ([]Change, error) {
	members := SurveyAll(ctx, nodes, messages.SurveyParameters{})
	waiting, err := oneCluster(members)
	if err != nil {
		return nil, err
	}
	var changes []Change
	for _, m := range members {
		if m.Err != nil { // It may be dead, and each node checks the quorum itself.
			changes = append(changes, Change{Node: m.Node, Err: m.Err})
		}
	}
	reachable := nodesOf(waiting)
	for len(waiting) > 0 {
		now := SurveyAll(ctx, reachable, messages.SurveyParameters{})
		putInOrder(waiting, now)
		v := NodeStep{Member: waiting[0], All: now, Last: len(waiting) == 1}
		waiting = waiting[1:]

		change := r.runStep(ctx, t, v)
		changes = append(changes, change)
		if change.Err != nil {
			return append(changes, skipped(waiting)...), nil
		}
	}
	return r.confirmAll(ctx, changes), nil
}

// putInOrder updates the conditions of the waiting members, and sorts the members by them. Their ids stay those of the
// first survey, so that a node that has been replaced or rebooted since then refuses its change.
func putInOrder(waiting, now []Member) {
	for i, m := range waiting {
		if fresh, answered := answerOf(now, m.Node); answered {
			waiting[i].Result.Condition = fresh.Condition
		}
	}
	rank := func(m Member) int {
		switch m.Result.Condition {
		case cluster.Active:
			return 2
		case cluster.Standby:
			return 1
		}
		return 0
	}
	slices.SortStableFunc(waiting, func(a, b Member) int { return rank(a) - rank(b) })
}

func skipped(members []Member) []Change {
	var changes []Change
	for _, m := range members {
		changes = append(changes, Change{Node: m.Node, Err: nodeclient.ErrSkipped})
	}
	return changes
}

// runStep changes one node, and waits until nothing is worse than before.
func (r Runner) runStep(ctx context.Context, t Turn, v NodeStep) Change {
	v.Stop = messages.StopParameters{RiskQuorum: t.RiskQuorum, Witnesses: witnesses(ctx, v)}
	v.Stop.LiftSeal = t.LiftsSeal && v.Result.SealHeld
	c := r.change(ctx, t, v)
	if c.Err != nil {
		return c
	}
	c.Result.Condition, c.Err = r.awaitReturn(ctx, v, c.Result.Condition)
	if c.Err != nil {
		return c
	}
	othersMustServe := !v.Last && !t.RiskQuorum
	if othersMustServe {
		c.Err = r.awaitOthers(ctx, v)
	}
	return c
}

// witnesses returns the ids of the nodes that serve. Only an admin may name them to a node.
func witnesses(ctx context.Context, v NodeStep) []string {
	hello, err := v.Node.Hello(ctx)
	if err != nil || !hello.Client.Role.Includes(operator.Admin) {
		return nil
	}
	var ids []string
	for _, m := range v.All {
		if m.Result.Condition.Serves() {
			ids = append(ids, m.Result.NodeID)
		}
	}
	return ids
}

func (r Runner) change(ctx context.Context, t Turn, v NodeStep) Change {
	switch {
	case t.Change != nil:
		return t.Change(ctx, v)
	case t.Operation == operator.Reboot:
		return r.reboot(ctx, v)
	case t.Parameters != nil:
		return r.ask(ctx, v.Member, t.Operation, t.Parameters(v.Stop))
	}
	return r.ask(ctx, v.Member, t.Operation, v.Stop)
}

// reboot returns when the node answers from another boot.
func (r Runner) reboot(ctx context.Context, v NodeStep) Change {
	c := r.ask(ctx, v.Member, operator.Reboot, v.Stop)
	// The reboot may end the connection before the answer arrives. The boot id then shows what has happened.
	if c.Err != nil && !errors.Is(c.Err, nodeclient.ErrOutcomeUnknown) {
		return c
	}
	s, err := r.await(ctx, v.Node, func(s messages.Survey) bool { return s.BootID != v.Result.BootID })
	outcome := messages.Outcome{NodeID: v.Result.NodeID, Condition: s.Condition, Summary: "rebooted"}
	return Change{Node: v.Node, Result: outcome, Err: err}
}

// asBefore reports whether the server is no worse in a condition than it was before its change.
func (v NodeStep) asBefore(now cluster.Condition) bool {
	before := v.Result.Condition
	staysHeld := v.Result.SealHeld && !v.Stop.LiftSeal
	switch {
	case before.Serves():
		waitsForHolders := v.Last && now == cluster.AwaitsKeys // No further node depends on them.
		return now.Serves() || waitsForHolders
	case before == cluster.Down, staysHeld:
		return true
	case before == cluster.Sealed:
		return now != cluster.Down
	}
	return !starting(now)
}

// awaitReturn waits until the changed server, whose condition is now, is no worse than before.
func (r Runner) awaitReturn(ctx context.Context, v NodeStep, now cluster.Condition) (cluster.Condition, error) {
	if !v.asBefore(now) {
		s, err := r.await(ctx, v.Node, func(s messages.Survey) bool { return v.asBefore(s.Condition) })
		return s.Condition, err
	}
	if starting(now) && !v.Last {
		// The next node may need this one for its quorum. If it does not come up, confirmAll reports that.
		s, err := r.briefly().await(ctx, v.Node, func(s messages.Survey) bool { return !starting(s.Condition) || keptDown(s) })
		if err == nil {
			return s.Condition, nil
		}
	}
	return now, nil
}

// awaitOthers returns an error if another member is worse than it was before the step, and stays so.
func (r Runner) awaitOthers(ctx context.Context, v NodeStep) error {
	for _, other := range v.All {
		if other.Node == v.Node || other.Err != nil {
			continue
		}
		servedBefore := other.Result.Condition.Serves()
		_, err := r.briefly().await(ctx, other.Node, func(s messages.Survey) bool { return s.Condition.Serves() || !servedBefore })
		if err != nil {
			return fmt.Errorf("this node was changed, and %s is now worse than before: %w", other.Node.Address, err)
		}
	}
	return nil
}
