package rack

import (
	"context"
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform"
)

// This file tells [Rack.Guard] what the rack has seen, and calls the steps that it returns.

func (m *machine) evidence() platform.Evidence {
	e := platform.Evidence{Observed: m.observed(), Say: m.say, Cluster: m.Config.ClusterName, Members: m.members,
		HasLeft: m.record.hasLeft(), SetMembers: m.setMembers, CheckCut: m.checkCutIsCertain, IsUnidentified: m.bmc != nil && !m.identified()}
	e.Ask = func(ctx context.Context) (clusterdir.Node, error) {
		status, _ := m.ask(ctx) // A node that cannot be asked has no status.
		return m.nodeWith(status), ctx.Err()
	}
	for _, other := range m.siblings() {
		e.Others = append(e.Others, other.observed())
	}
	return e
}

func (m *machine) observed() platform.Observed {
	o := platform.Observed{Machine: m.identity(), Node: m.nodeWith(m.node), MayBeMember: m.mayBeMember()}
	o.MayHaveData = m.record.hasSecrets()
	if m.off() {
		o.Power = platform.Off
	}
	if m.record.Stage == "" {
		o.Stage = platform.Missing
	}
	return o
}

func (m *machine) nodeWith(status *operator.NodeStatus) clusterdir.Node {
	n := clusterdir.Node{Name: m.Name, Status: status}
	if status != nil && m.rack.Node != nil {
		n.Node, _ = m.rack.Node(m.Address) // The status has come through this client.
	}
	return n
}

// checkCutIsCertain returns an error if the running hardware may be that of another member.
func (m *machine) checkCutIsCertain() error {
	other := m.possibleOwner(func(other *machine) bool { return other.node != nil && len(other.node.MACs) > 0 })
	if m.BMC == nil || m.off() || other == nil {
		return nil
	}
	return fmt.Errorf("nothing shows that the BMC %s is not that of %s", m.BMC.Address, other.Name)
}

// askClusterForMembers makes up for nodes that do not answer, if the guard happens to reach their cluster.
func (m *machine) askClusterForMembers(ctx context.Context) {
	if len(m.members) > 0 || m.rack.Guard == nil {
		return
	}
	if members, err := m.rack.Guard.Members(ctx, m.evidence()); err == nil {
		m.setMembers(ctx, members)
	}
}

func (m *machine) planDeparture(ctx context.Context, e Erasure) (platform.Departure, error) {
	switch {
	case m.rack.Guard != nil:
		return m.rack.Guard.Plan(ctx, m.evidence(), e.Abandon)
	case e.Abandon:
		return released{}, nil
	}
	return nil, errors.New("there is no connection to the cluster")
}

func (m *machine) stop(ctx context.Context, d platform.Departure) error {
	if d.LeavesFirst() {
		if err := m.leave(ctx, d); err != nil {
			return err
		}
	}
	return d.Stop(ctx, m.cutPower)
}

// leave records the removal before it is requested, in case the run ends before the answer.
func (m *machine) leave(ctx context.Context, d platform.Departure) error {
	before, err := readRecord(m.recordPath)
	if err != nil {
		return err
	}
	stays, err := d.Remove(ctx, func() error { return m.recordErasing(true) })
	if stays {
		return errors.Join(err, m.set(before))
	}
	if err != nil {
		return err
	}
	return m.recordErasing(false)
}

// released is the departure of a machine that has passed the guard already.
type released struct{}

func (released) IsMember() bool                  { return false }
func (released) LeavesFirst() bool               { return false }
func (released) Describe() []string              { return nil }
func (released) SaveAudit(context.Context) error { return nil }
func (released) Resume(context.Context) error    { return nil }

func (released) Remove(context.Context, func() error) (bool, error) { return false, nil }

func (r released) Replan(context.Context, platform.Evidence) (platform.Departure, error) {
	return r, nil
}

func (released) Stop(ctx context.Context, cut func(ctx, permit context.Context) error) error {
	return cut(ctx, context.Background())
}
