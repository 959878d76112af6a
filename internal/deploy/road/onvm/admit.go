package onvm

import (
	"context"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/deploy/rack/inventory"
	"github.com/strongroom/strongroom/internal/deploy/road"
	"github.com/strongroom/strongroom/internal/operate/client"
)

// pace is slow, because each look starts a process on a node that is busy booting.
const pace = 3 * time.Second

func (p *planner) admitStep(awaited ...inventory.Machine) road.Step {
	return road.Step{Title: fmt.Sprintf("Wait for the nodes of %s, and sign their first certificates.", namesOf(awaited)),
		Do: func(ctx context.Context) error { return p.admitAll(ctx, awaited) }}
}

// admitAll begins its time limit anew with each node that has started.
func (p *planner) admitAll(ctx context.Context, left []inventory.Machine) error {
	said := map[string]string{}
	progressed := time.Now()
	for range wait.Every(pace).Attempts(ctx) {
		v, err := p.live.observe(ctx)
		if err != nil {
			return err
		}
		var waiting []inventory.Machine
		for _, m := range left {
			reason, err := p.admit(ctx, v, m)
			if err != nil {
				return err
			}
			if reason == "" {
				progressed = time.Now()
				continue
			}
			waiting = append(waiting, m)
			if said[m.Name] != reason {
				said[m.Name] = reason
				p.run.Say(m.Name + ": " + reason)
			}
		}
		left = waiting
		if len(left) == 0 {
			return nil
		}
		if time.Since(progressed) > p.run.Wishes.Timeout {
			return p.stopWaiting(left[0], said[left[0].Name])
		}
	}
	return ctx.Err()
}

func (p *planner) stopWaiting(m inventory.Machine, reason string) error {
	if len(p.tasks) > 0 {
		return p.pending()
	}
	return hints.With(fmt.Errorf("%s has not started within %s: %s", m.Name, p.run.Wishes.Timeout, reason), p.replaceHint(m))
}

// admit takes a new node one step further. It returns what the node waits for, or "" once it has its certificate.
func (p *planner) admit(ctx context.Context, v road.View, m inventory.Machine) (reason string, err error) {
	n := nodeAt(v, m.Address)
	for _, r := range p.known.sorted() {
		isInTheWay := r.Address == m.Address || p.isRestore()
		if isInTheWay && r.isPredecessor(nodeAt(v, r.Address)) {
			return "the earlier machine of " + r.Name + " still runs, and must be destroyed first", nil
		}
	}
	switch {
	case !n.Answers():
		return p.explainSilence(ctx, m, n)
	case n.Status.Certificate != nil:
		return "", p.noteStarted(m, n)
	}
	if err := p.live.certify(ctx, n, m); err != nil { // It may pass, because the node is still starting.
		return "cannot start the node with a certificate yet: " + err.Error(), nil
	}
	return "the node is starting with its certificate", nil
}

func (p *planner) explainSilence(ctx context.Context, m inventory.Machine, n road.Node) (reason string, err error) {
	machine := p.known[m.Address].Machine
	console := "its console is " + p.hypervisor.Console(machine)
	state, err := p.hypervisor.State(ctx, machine)
	if err != nil {
		return "", err
	}
	restarts, err := p.hypervisor.Restarts(ctx, machine)
	switch {
	case err != nil:
		return "", err
	case state == Off || state == Absent:
		return "", hints.With(fmt.Errorf("the machine of %s has stopped", m.Name), console)
	case client.IsUnverified(n.Err):
		return "a node without the ticket of its seed answers at its address, and gets no certificate", nil
	case restarts > 0:
		return fmt.Sprintf("the machine has restarted by itself, so boot %d has probably failed; %s", restarts, console), nil
	}
	return "the node does not answer yet; " + console, nil
}

func (p *planner) noteStarted(m inventory.Machine, n road.Node) error {
	before := p.known[m.Address]
	started := Machine{Name: m.Name, Label: before.Label, MAC: m.MAC, Address: m.Address, NodeID: n.Status.NodeID}
	if err := p.note(record{Machine: started, Purpose: before.Purpose}); err != nil {
		return err
	}
	return p.tidy(started)
}
