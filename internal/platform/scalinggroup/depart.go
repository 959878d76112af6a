package scalinggroup

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/removal"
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
func (p *planner) neverStarted(v clusterdir.View) bool {
	hasData := func(n clusterdir.Node) bool {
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

func (p *planner) removals(machines []Machine) []clusterdir.Step {
	var steps []clusterdir.Step
	for _, m := range machines {
		remove := func(ctx context.Context) error { return p.depart(ctx, m, p.cluster.Size) }
		steps = append(steps, clusterdir.Step{Title: p.departureTitle(m), Do: remove})
	}
	return steps
}

func (p *planner) replacements(machines []Machine) []clusterdir.Step {
	var steps []clusterdir.Step
	for _, m := range machines {
		replace := func(ctx context.Context) error {
			if err := p.depart(ctx, m, p.cluster.Size-1); err != nil {
				return err
			}
			return p.refill(ctx)
		}
		steps = append(steps, clusterdir.Step{Title: p.departureTitle(m) + " Start another machine in its place.", Replaces: true, Do: replace})
	}
	return steps
}

// depart destroys a machine after its node has left the cluster. keep is as in [quorum.State.SafeToDestroy].
func (p *planner) depart(ctx context.Context, m Machine, keep int) error {
	if m.ID == "" {
		return hints.With(fmt.Errorf("the cloud is still creating %s", m.Name), "wait for it, or delete it in the cloud's console")
	}
	if err := p.writeScripts(ctx); err != nil {
		return err
	}
	seen, err := p.freshState(ctx, p.run)
	if err != nil || !seen.has(m) {
		return err
	}
	v, err := p.run.Observe(ctx)
	if err != nil {
		return err
	}
	r := p.run.Removal(m.Name, m.Address, keep, p.run.Observe)
	cameBack := v.Serves() && !p.view.Serves()
	switch {
	case cameBack:
		return errors.New("the cluster has begun to serve since the plan was made, so no machine is destroyed")
	case p.wanted.Restore, p.neverStarted(p.view) && p.neverStarted(v):
		err = r.CheckDisk(ctx)
	default:
		err = p.removeMember(ctx, r, m.hosts)
	}
	_, wouldLose := errors.AsType[*quorum.LossError](err)
	if wouldLose && keepsShares(m.node(v)) {
		return &clusterdir.Pending{Tasks: v.Tasks(p.dir)}
	}
	if err != nil {
		return fmt.Errorf("%s is untouched, because it cannot leave the cluster: %w", m.Name, err)
	}
	return p.destroy(ctx, m)
}

// hosts also goes by the address of a healthy member, so that an unexpected id cannot make it look like no member.
func (m Machine) hosts(member quorum.Member) bool {
	host, _, _ := net.SplitHostPort(member.Address)
	return m.runs(member.ID) || (member.Healthy && host == m.Address)
}

// orphanSteps removes the members whose machines were destroyed or erased. Autopilot would count them as voters for a day.
func (p *planner) orphanSteps() []clusterdir.Step {
	if p.seen.offline != nil {
		return nil
	}
	var steps []clusterdir.Step
	for _, member := range p.view.Members() {
		id := member.NodeID
		hasMachine := slices.ContainsFunc(p.seen.machines, func(m Machine) bool { return m.mayStillRun(id, p.view) })
		answers := slices.ContainsFunc(p.view.Nodes, func(n clusterdir.Node) bool { return n.Answers() && n.Status.NodeID == id })
		if id == "" || hasMachine || answers {
			continue
		}
		steps = append(steps, clusterdir.Step{
			Title: fmt.Sprintf("Remove the member %s, whose machine is gone or was erased.", id),
			Do: func(ctx context.Context) error {
				r := p.run.Removal(id, member.Host, p.cluster.Size, p.run.Observe)
				r.OnlyDead = true
				r.Inspect = nil // Another machine may have the address by now.
				return p.removeMember(ctx, r, func(m quorum.Member) bool { return m.ID == id })
			},
		})
	}
	return steps
}

func (p *planner) removeMember(ctx context.Context, r removal.Removal, leaves func(quorum.Member) bool) error {
	login, err := p.run.Login(ctx, clusterdir.RolloutLogin)
	if err != nil {
		return err
	}
	defer login.Close()
	r.API = login.Client
	return r.Run(ctx, leaves)
}
