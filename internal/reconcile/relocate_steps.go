package reconcile

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/operate/pki/certify"
	"github.com/strongroom/strongroom/internal/platform"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
)

// This file carries out the changes of addresses. Each step looks where its machine is, so that it can be repeated.

// relocationSteps is the part of the [executor] that gives machines other addresses.
type relocationSteps interface {
	afterBeginning([]clusterdir.Relocation, clusterdir.Step) clusterdir.Step
	awaitArrivalStep([]clusterdir.Relocation) clusterdir.Step
	admitRelocated(context.Context) error
	readdressStep(m clusterdir.Relocation, keepsQuorum bool) clusterdir.Step
	rejoinStep(m clusterdir.Relocation, othersFollow bool) clusterdir.Step
	reuniteStep() clusterdir.Step
	recordAddressesStep([]clusterdir.Relocation) clusterdir.Step
}

// afterBeginning records the new addresses before a step.
func (u *up) afterBeginning(machines []clusterdir.Relocation, step clusterdir.Step) clusterdir.Step {
	do := step.Do
	step.Do = func(ctx context.Context) error {
		for _, m := range machines {
			if err := u.Dir.BeginRelocation(m.Placement); err != nil {
				return err
			}
		}
		return do(ctx)
	}
	return step
}

func (u *up) awaitArrivalStep(machines []clusterdir.Relocation) clusterdir.Step {
	return clusterdir.Step{Title: "Wait for " + listRelocations(machines) + " at the new addresses.", Do: func(ctx context.Context) error {
		_, err := u.awaitArrival(ctx, relocatedNames(machines)...)
		return err
	}}
}

// awaitArrival waits until the nodes answer at their new addresses, and have read their node.hcl.
func (u *up) awaitArrival(ctx context.Context, names ...string) (clusterdir.View, error) {
	return u.await(ctx, func(v clusterdir.View) []string {
		var reasons []string
		for _, name := range names {
			m, _ := v.RelocationOf(name)
			switch {
			case !m.HasArrived():
				reasons = append(reasons, name+": the node does not answer at "+m.Address+" yet")
			case !hasBooted(m.Node):
				reasons = append(reasons, name+": the node is booting")
			}
		}
		return reasons
	})
}

// admitRelocated waits for no server, because none may have a leader.
func (u *up) admitRelocated(ctx context.Context) error {
	v, err := u.await(ctx, func(v clusterdir.View) []string {
		var reasons []string
		for _, n := range v.Select(v.MayBeMember) {
			if !hasBooted(n) {
				reasons = append(reasons, n.Name+": the node does not answer yet")
			}
		}
		return reasons
	})
	if err != nil {
		return err
	}
	if v.Serves() {
		return u.reload(ctx)
	}
	outdated, err := comparison.WithOtherConfig(ctx, u.Run, v)
	if err != nil {
		return err
	}
	for _, n := range outdated {
		if err := u.sendConfig(ctx, n, nodeops.Move{From: n.Node, To: n.Node, RiskQuorum: true}); err != nil {
			return err
		}
	}
	return nil
}

// hasBooted reports whether a node has read its node.hcl, with whatever result.
func hasBooted(n clusterdir.Node) bool {
	return n.Answers() && (n.Status.ConfigDigest != "" || n.Status.ConfigureError != "")
}

func (u *up) readdressStep(m clusterdir.Relocation, keepsQuorum bool) clusterdir.Step {
	title := fmt.Sprintf("STOP THE SERVER of %s, and give the node its certificate and its node.hcl for %s.", m.Name, m.Address)
	if m.Node.Answers() && !m.HasArrived() {
		title = fmt.Sprintf("STOP THE SERVER of %s, and move the machine from %s to %s.", m.Name, m.Origin(), m.Address)
	}
	step := clusterdir.Step{Title: title,
		Check: func(context.Context) error {
			root, err := derived.FactsOf(u.Run).OpenRoot(u.Dir)
			if err != nil {
				return err
			}
			return root.CheckNames(m.CertifiedNames)
		},
		Do: func(ctx context.Context) error {
			return u.retryWhileBusy(ctx, func() error { return u.readdress(ctx, m.Name, keepsQuorum) })
		}}
	return u.afterBeginning([]clusterdir.Relocation{m}, step)
}

// lookFor returns a machine that answers, and may move.
func (u *up) lookFor(ctx context.Context, name string) (clusterdir.View, clusterdir.Relocation, error) {
	v, err := u.await(ctx, func(v clusterdir.View) []string {
		if m, _ := v.RelocationOf(name); !m.Node.Answers() {
			return []string{name + ": the node answers at none of its addresses"}
		}
		return nil
	})
	m, _ := v.RelocationOf(name)
	if err != nil {
		return v, m, err
	}
	return v, m, comparison.RelocationOf(ctx, u.Run, v).Refusal
}

func (u *up) readdress(ctx context.Context, name string, keepsQuorum bool) error {
	v, m, err := u.lookFor(ctx, name)
	if err != nil || comparison.HasNewConfig(ctx, u.Run, m) {
		return err
	}
	if !m.HasArrived() {
		if v, err = u.changeLease(ctx, v, m, keepsQuorum); err != nil {
			return err
		}
		m, _ = v.RelocationOf(name)
	}
	if err := u.certifyFor(ctx, m); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	move, err := moveOf(v, m, keepsQuorum)
	if err != nil {
		return err
	}
	return u.sendConfig(ctx, m.Node, move)
}

// moveOf asks the cluster for its consent, unless the plan has announced an outage.
func moveOf(v clusterdir.View, m clusterdir.Relocation, keepsQuorum bool) (nodeops.Move, error) {
	to, err := v.Session.Nodes(m.Address)
	if err != nil {
		return nodeops.Move{}, err
	}
	answering := clusterdir.Clients(v.Select(clusterdir.Node.Answers))
	return nodeops.Move{From: m.Node.Node, To: to[0], Members: answering, RiskQuorum: !keepsQuorum}, nil
}

// changeLease brings a machine that gets its address from the network to its new one, and returns the view afterwards.
func (u *up) changeLease(ctx context.Context, v clusterdir.View, m clusterdir.Relocation, keepsQuorum bool) (clusterdir.View, error) {
	isReserved, err := u.Provider.(platform.Relocator).Reserve(ctx, m.Placement)
	if err != nil || m.IsStatic {
		return v, err
	}
	if !isReserved {
		return v, u.waitForLeases(ctx, v, keepsQuorum)
	}
	move, err := moveOf(v, m, keepsQuorum)
	if err != nil {
		return v, err
	}
	if err := u.runner().RebootInto(ctx, move); err != nil {
		return v, fmt.Errorf("%s: %w", m.Name, err)
	}
	return u.awaitArrival(ctx, m.Name)
}

// waitForLeases leaves the DHCP server to a person. A cluster that is to keep its quorum loses one machine at a time.
func (u *up) waitForLeases(ctx context.Context, v clusterdir.View, keepsQuorum bool) error {
	var tasks []clusterdir.Task
	for _, m := range comparison.RelocationOf(ctx, u.Run, v).Waiting {
		if m.IsStatic || keepsQuorum && len(tasks) > 0 {
			continue
		}
		tasks = append(tasks, clusterdir.Task{Text: fmt.Sprintf(
			"%s gets its address from its network. Reserve %s for its MAC address %s, and restart the machine through its hypervisor or its BMC.",
			m.Name, m.Address, m.MAC)})
	}
	return &clusterdir.Pending{Tasks: append(tasks, clusterdir.Task{Text: "Then continue.", Commands: []string{u.commandForTheRest()}})}
}

// certifyFor gives a node a certificate for its new names, beside those that it still needs.
func (u *up) certifyFor(ctx context.Context, m clusterdir.Relocation) error {
	root, err := derived.FactsOf(u.Run).OpenRoot(u.Dir)
	if err != nil {
		return err
	}
	signer := certify.Signer{Root: root, Say: u.Say}
	request, err := signer.Examine(ctx, m.Node.Node, m.CertifiedNames...)
	if err != nil || request.Reason == "" {
		return err
	}
	return signer.Grant(ctx, request)
}

func (u *up) sendConfig(ctx context.Context, n clusterdir.Node, move nodeops.Move) error {
	file, err := u.writeNodeConfig(ctx, n)
	if err != nil {
		return err
	}
	content, err := nodeops.ReadNodeConfig(file)
	if err != nil {
		return err
	}
	due, err := comparison.CompareInForce(ctx, u.Run, clusterdir.View{Nodes: []clusterdir.Node{n}}, []clusterdir.Node{n})
	if err != nil {
		return err
	}
	move.Credentials, err = credentialRequest(u.Run, n, due)
	if err != nil {
		return err
	}
	if err := u.runner().Readdress(ctx, move, content); err != nil {
		return fmt.Errorf("%s: %w", n.Name, err)
	}
	return nil
}

func (u *up) rejoinStep(planned clusterdir.Relocation, othersFollow bool) clusterdir.Step {
	title := fmt.Sprintf("Let %s join at %s with a new node id. It keeps a copy of its data, and gets the data anew from the others.",
		planned.Name, planned.Address)
	if planned.IsKnown { // It has returned from a failed move, or an interrupted run has let it join.
		title = fmt.Sprintf("Start the server of %s, which is a member at %s, unless it runs.", planned.Name, planned.Address)
	}
	step := clusterdir.Step{Title: title, Do: func(ctx context.Context) error {
		v, m, err := u.lookFor(ctx, planned.Name)
		if err != nil {
			return err
		}
		if !m.HasArrived() {
			return fmt.Errorf("%s does not answer at %s", m.Name, m.Address)
		}
		if err := u.runner().Rejoin(ctx, m.Node.Node, clusterdir.Clients(v.Select(clusterdir.Node.Answers)), v.Recoveries); err != nil {
			return hints.With(fmt.Errorf("%s: %w", m.Name, err), "the members must reach each other at "+m.Address+
				"; to take the move back, write the old address again")
		}
		if !othersFollow {
			return nil
		}
		return u.awaitService(ctx, m.Node)
	}}
	return u.afterBeginning([]clusterdir.Relocation{planned}, step)
}

func (u *up) reuniteStep() clusterdir.Step {
	title := "RESTART ALL SERVERS with each other's new addresses. Each member keeps its data and its node id."
	return clusterdir.Step{Title: title, Do: func(ctx context.Context) error {
		v, err := u.unsealer.observe(ctx)
		if err != nil {
			return err
		}
		if i := slices.IndexFunc(v.Relocations, func(m clusterdir.Relocation) bool { return !m.HasArrived() }); i >= 0 {
			return fmt.Errorf("%s does not answer at %s", v.Relocations[i].Name, v.Relocations[i].Address)
		}
		members := clusterdir.Clients(v.Select(v.MayBeMember))
		err = u.retryWhileBusy(ctx, func() error { return u.runner().Reunite(ctx, members, v.Recoveries) })
		if err != nil {
			return err
		}
		for _, m := range v.Relocations { // As after a reload, the other key holders get time for their shares.
			if err := u.awaitService(ctx, m.Node); err != nil {
				return err
			}
		}
		return nil
	}}
}

func (u *up) recordAddressesStep(machines []clusterdir.Relocation) clusterdir.Step {
	return clusterdir.Step{Title: "Record the new addresses of " + listRelocations(machines) + ".", Do: func(ctx context.Context) error {
		v, err := u.awaitArrival(ctx, relocatedNames(machines)...)
		if err != nil {
			return err
		}
		arrived := placementsOf(machines)
		for i, p := range arrived {
			arrived[i].NodeID = v.NodeAt(p.Address).Status.NodeID
		}
		if err := u.Provider.(platform.Relocator).RecordAddresses(u.Run, arrived); err != nil {
			return err
		}
		var failures []error
		for _, p := range arrived {
			failures = append(failures, u.Dir.EndRelocation(p))
		}
		return errors.Join(failures...)
	}}
}
