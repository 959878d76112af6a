package vm

import (
	"context"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/progress"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/platform"
)

// pace is the shortest pause. Slow looks lengthen it.
const pace = 500 * time.Millisecond

func (p *driver) admitStep(awaited ...inventory.Machine) clusterdir.Step {
	title := "Wait for %s, and sign their first certificates."
	if len(awaited) == 1 {
		title = "Wait for %s, and sign its first certificate."
	}
	return clusterdir.Step{Title: fmt.Sprintf(title, namesOf(awaited)),
		Do: func(ctx context.Context) error { return p.admitAll(ctx, awaited) }}
}

// admitAll begins its time limit anew with each node that has started. It lets a signing end that has begun in time.
func (p *driver) admitAll(ctx context.Context, left []inventory.Machine) error {
	signings := newSignings()
	defer signings.group.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var a arrivals
	var rest nodeclient.Rest
	var nextLook time.Time
	progressed := time.Now()
	for range wait.Every(pace).Attempts(ctx) {
		signings.collect()
		began := time.Now()
		if began.Before(nextLook) || len(signings.running) == len(left) {
			p.show(a) // The consoles have advanced.
			continue
		}
		v, err := p.live.Observe(ctx)
		if err != nil {
			return err
		}
		nextLook = time.Now().Add(v.RestAfter(&rest, time.Since(began)))
		a, err = p.examineAll(ctx, v, left, signings)
		if err != nil {
			return err
		}
		p.show(a)
		if len(a.waiting) < len(left) {
			progressed = time.Now()
		}
		left = a.waiting
		switch {
		case len(left) == 0:
			return nil
		case time.Since(progressed) <= p.run.Options.Timeout:
			for _, m := range a.unsigned {
				signings.start(m.Name, func() error { return p.live.certify(ctx, v.NodeAt(m.Address), m) })
			}
		case len(signings.running) == 0:
			return p.stopWaiting(left[0], a.reasons[left[0].Name])
		}
	}
	return ctx.Err()
}

// arrivals are the new nodes that have not started.
type arrivals struct {
	waiting  []inventory.Machine
	unsigned []inventory.Machine // those of them whose signing can begin
	reasons  map[string]string   // by name
	booting  map[string]bool     // by name: the console says more than the reason
}

func (p *driver) examineAll(ctx context.Context, v clusterdir.View, machines []inventory.Machine, s *signings) (arrivals, error) {
	a := arrivals{reasons: map[string]string{}, booting: map[string]bool{}}
	for _, m := range machines {
		if s.running[m.Name] != nil {
			a.waiting = append(a.waiting, m)
			a.reasons[m.Name] = s.reason(m.Name)
			a.booting[m.Name] = !s.hasFailed(m.Name)
			continue
		}
		reason, err := p.examineNew(ctx, v, m)
		if err != nil {
			return a, err
		}
		a.booting[m.Name] = !v.NodeAt(m.Address).Answers()
		if reason == getsCertificate {
			a.booting[m.Name] = !s.hasFailed(m.Name)
			a.unsigned = append(a.unsigned, m)
			reason = s.reason(m.Name)
		}
		if reason != "" {
			a.waiting = append(a.waiting, m)
			a.reasons[m.Name] = reason
		}
	}
	return a, nil
}

func (p *driver) show(a arrivals) {
	var states []progress.State
	for _, m := range a.waiting {
		state := progress.State{Reason: m.Name + ": " + a.reasons[m.Name]}
		if a.booting[m.Name] {
			state.Detail = p.bootProgress(m)
		}
		states = append(states, state)
	}
	p.run.Progress.Show(states...)
}

// bootProgress quotes the console of a machine, if the hypervisor can read it.
func (p *driver) bootProgress(m inventory.Machine) string {
	reader, canRead := p.hypervisor.(ConsoleReader)
	if !canRead {
		return ""
	}
	line := reader.LastConsoleLine(p.known[m.Address].Machine)
	if line == "" {
		return ""
	}
	return m.Name + " is booting: " + line
}

func (p *driver) stopWaiting(m inventory.Machine, reason string) error {
	if len(p.tasks) > 0 {
		return pending(p.run, p.tasks)
	}
	return hints.With(fmt.Errorf("%s has not started within %s: %s", m.Name, p.run.Options.Timeout, reason), p.run.ReplaceHint(m.Name))
}

const getsCertificate = "the node gets its certificate, and starts with it"

// examineNew returns what a new node waits for. It records a node that has its certificate, and returns "".
func (p *driver) examineNew(ctx context.Context, v clusterdir.View, m inventory.Machine) (reason string, err error) {
	n := v.NodeAt(m.Address)
	for _, r := range p.known.sorted() {
		isInTheWay := r.Address == m.Address || p.isRestore()
		if isInTheWay && r.isPredecessor(v.NodeAt(r.Address)) {
			return "the earlier machine of " + r.Name + " still runs, and must be destroyed first", nil
		}
	}
	switch {
	case !n.Answers():
		return p.explainSilence(ctx, m, n)
	case n.Status.Certificate != nil:
		return "", p.recordStart(m, n)
	}
	return getsCertificate, nil
}

func (p *driver) explainSilence(ctx context.Context, m inventory.Machine, n clusterdir.Node) (reason string, err error) {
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
	case state == platform.Off || state == platform.Absent:
		return "", hints.With(fmt.Errorf("the machine of %s has stopped", m.Name), console)
	case nodeclient.IsUnverified(n.Err):
		return "a node without the bootstrap token of its seed answers at its address, and gets no certificate", nil
	case restarts > 0:
		return fmt.Sprintf("the machine has restarted by itself, so boot %d has probably failed; %s", restarts, console), nil
	}
	return "the node does not answer yet; " + console, nil
}

func (p *driver) recordStart(m inventory.Machine, n clusterdir.Node) error {
	before := p.known[m.Address]
	started := Machine{Name: m.Name, Label: before.Label, MAC: m.MAC, Address: m.Address, NodeID: n.Status.NodeID}
	if err := p.save(record{Machine: started, Purpose: before.Purpose}); err != nil {
		return err
	}
	return p.tidy(p.run, started)
}
