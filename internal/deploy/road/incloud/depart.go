package incloud

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/deploy/road"
)

// departureObstacle returns why the machines that should go must stay, or nil.
func (p *planner) departureObstacle() error {
	leavers := slices.Concat(p.leavers())
	isChosenByUp := func(m Machine) bool { return !p.isWished(m) }
	mayGoUnasked := p.neverStarted(p.view) && !slices.ContainsFunc(leavers, isChosenByUp)
	if len(leavers) == 0 || p.view.Serves() || mayGoUnasked {
		return nil
	}
	return hints.With(fmt.Errorf("no node serves, so nothing shows that the cluster can lose %s", list(leavers)),
		"bring the cluster back first, or restore a backup with --restore; if it has never started, name the machines with --replace-machine")
}

// neverStarted reports whether nothing has ever shown a cluster.
func (p *planner) neverStarted(v road.View) bool {
	hasData := func(n road.Node) bool {
		return n.Serves() || n.Is(operator.ServerSealed) || n.Is(operator.ServerLeaderless)
	}
	return p.wanted.Bootstrap && !slices.ContainsFunc(v.Nodes, hasData)
}

func (p *planner) departureTitle(m Machine) string {
	if !p.view.Serves() {
		return fmt.Sprintf("Destroy %s, with any data that it has.", m.Name)
	}
	return fmt.Sprintf("Take %s out of the cluster, and destroy it.", m.Name)
}

func (p *planner) removals(machines []Machine) []road.Step {
	var steps []road.Step
	for _, m := range machines {
		remove := func(ctx context.Context) error { return p.depart(ctx, m, p.cluster.Size+1) }
		steps = append(steps, road.Step{Title: p.departureTitle(m), Do: remove})
	}
	return steps
}

func (p *planner) replacements(machines []Machine) []road.Step {
	var steps []road.Step
	for _, m := range machines {
		replace := func(ctx context.Context) error {
			if err := p.depart(ctx, m, p.cluster.Size); err != nil {
				return err
			}
			return p.refill(ctx)
		}
		steps = append(steps, road.Step{Title: p.departureTitle(m) + " Start another machine in its place.", Do: replace})
	}
	return steps
}

// depart destroys a machine after its node has left the cluster.
func (p *planner) depart(ctx context.Context, m Machine, leastMembers int) error {
	if m.ID == "" {
		return hints.With(fmt.Errorf("the cloud is still creating %s", m.Name), "wait for it, or delete it in the cloud's console")
	}
	if err := p.writeScripts(ctx); err != nil {
		return err
	}
	seen, err := p.freshSurvey(ctx, p.run)
	if err != nil || !seen.has(m) {
		return err
	}
	v, err := p.run.Observe(ctx)
	if err != nil {
		return err
	}
	cameBack := v.Serves() && !p.view.Serves()
	switch {
	case cameBack:
		return errors.New("the cluster has begun to serve since the plan was made, so no machine is destroyed")
	case p.wanted.Restore, p.neverStarted(p.view) && p.neverStarted(v):
		return p.destroy(ctx, m)
	case keepsShares(m.node(v)):
		return &road.Pending{Tasks: v.Tasks(p.dir)}
	}
	rule := func(s quorum.State, leaver quorum.Member) error { return canSpare(s, leaver, leastMembers) }
	if err := p.removeMember(ctx, m.hosts, rule); err != nil {
		return fmt.Errorf("%s is untouched, because it cannot leave the cluster: %w", m.Name, err)
	}
	return p.destroy(ctx, m)
}

// hosts also goes by the address of a healthy member, so that an unexpected id cannot make it look like no member.
func (m Machine) hosts(member quorum.Member) bool {
	host, _, _ := net.SplitHostPort(member.Address)
	return m.runs(member.ID) || (member.Healthy && host == m.Address)
}

// canSpare keeps a healthy member until the cluster is complete, so that the next machine waits for the last one's successor.
func canSpare(s quorum.State, leaver quorum.Member, leastMembers int) error {
	if !leaver.Healthy {
		return nil
	}
	if len(s.Members) < leastMembers {
		return fmt.Errorf("the cluster has %d of %d members", len(s.Members), leastMembers)
	}
	for _, other := range s.Members {
		isSettled := other.Healthy && (other.Voter || other.Spare())
		if other.ID != leaver.ID && !isSettled {
			return fmt.Errorf("%s is not a healthy voter", other.ID)
		}
	}
	return nil
}

// orphanSteps removes the members whose machines were destroyed or erased. Autopilot would count them as voters for a day.
func (p *planner) orphanSteps() []road.Step {
	if p.seen.offline != nil {
		return nil
	}
	isDead := func(_ quorum.State, leaver quorum.Member) error {
		if leaver.Healthy {
			return fmt.Errorf("%s is still healthy", leaver.ID)
		}
		return nil
	}
	var steps []road.Step
	for _, member := range p.view.Members() {
		id := member.NodeID
		hasMachine := slices.ContainsFunc(p.seen.machines, func(m Machine) bool { return m.mayStillRun(id, p.view) })
		answers := slices.ContainsFunc(p.view.Nodes, func(n road.Node) bool { return n.Answers() && n.Status.NodeID == id })
		if id == "" || hasMachine || answers {
			continue
		}
		steps = append(steps, road.Step{
			Title: fmt.Sprintf("Remove the member %s, whose machine is gone or was erased.", id),
			Do: func(ctx context.Context) error {
				return p.removeMember(ctx, func(m quorum.Member) bool { return m.ID == id }, isDead)
			},
		})
	}
	return steps
}

// removeMember returns when the cluster lists no member that leaves. It uses the lock and the evidence of every departure,
// and a further rule.
func (p *planner) removeMember(ctx context.Context, leaves func(quorum.Member) bool, rule func(quorum.State, quorum.Member) error) error {
	login, err := p.run.Login(ctx, road.RolloutLogin)
	if err != nil {
		return err
	}
	defer login.Close()
	d := quorum.Departure{
		API: login.Client, By: "imagebuild up", Expiry: quorum.DefaultExpiry, Pace: time.Second / 2, Log: slog.New(slog.DiscardHandler),
	}
	d.StepDown = func(ctx context.Context) error { return quorum.HandOver(ctx, d.API, d.Member, d.Pace) }
	d.Require = func(s quorum.State) error {
		leaver, _ := s.Find(d.Member)
		return rule(s, leaver)
	}
	attempt := func() error {
		state, err := quorum.Look(ctx, d.API)
		for _, member := range state.Members {
			if err == nil && leaves(member) {
				d.Member = member.ID
				d.Tolerate = member.Healthy
				err = d.Remove(ctx, func(context.Context) error { return nil })
			}
		}
		return err
	}
	said := ""
	for range wait.Every(pace).For(p.run.Wishes.Timeout).Attempts(ctx) {
		err = attempt()
		if err == nil || quorum.NoAccess(err) {
			break
		}
		if err.Error() != said {
			said = err.Error()
			p.run.Say("Waiting: " + said)
		}
	}
	return err
}
