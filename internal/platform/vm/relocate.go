package vm

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/sign"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/platform"
)

// Reseeder is a [Hypervisor] that can give a machine another seed.
type Reseeder interface {
	// CanReseed is false if the machine would have to be created anew for that.
	CanReseed() bool
	// Reseed replaces the seed, and restarts the machine with its disk. It returns as tasks what it leaves to a person.
	Reseed(ctx context.Context, r *clusterdir.Run, m Machine, seed []byte) ([]clusterdir.Task, error)
}

// Reserver is a [Hypervisor] that is also the DHCP server of its machines.
type Reserver interface {
	// Reserve takes effect at the machine's next boot.
	Reserve(context.Context, Machine) error
}

var _ platform.Relocator = (*Provider)(nil)

// withMAC returns the record of a machine that has started, wherever it was then.
func (all records) withMAC(mac string) (r record, found bool) {
	for _, r := range all.sorted() {
		if r.MAC == mac && r.hasStarted() {
			return r, true
		}
	}
	return record{}, false
}

// addEarlierAddresses completes a location with what the records say about its machines.
func (all records) addEarlierAddresses(location *clusterdir.Location) {
	for i, p := range location.Machines {
		r, found := all.withMAC(p.MAC)
		if !found {
			continue
		}
		location.Machines[i].NodeID = r.NodeID
		if r.Address != p.Address {
			location.Machines[i].Earlier = []string{r.Address}
		}
		if r.RelocationTicket != "" {
			location.Tickets[p.Address] = r.RelocationTicket
		}
	}
}

// Reserve implements [platform.Relocator].
func (s *Provider) Reserve(ctx context.Context, p clusterdir.Placement) (bool, error) {
	reserver, servesDHCP := s.hypervisor.(Reserver)
	if !servesDHCP {
		return false, nil
	}
	r, err := s.recordOf(p)
	if err != nil {
		return false, err
	}
	r.Address = p.Address
	return true, reserver.Reserve(ctx, r.Machine)
}

func (s *Provider) recordOf(p clusterdir.Placement) (record, error) {
	all, err := s.records.read()
	if err != nil {
		return record{}, err
	}
	r, found := all.withMAC(p.MAC)
	if !found || r.Label == "" {
		return record{}, hints.With(fmt.Errorf("%s does not name the machine of %s", s.records, p.Name), "restore the file from version control")
	}
	return r, nil
}

// Reseed implements [platform.Relocator].
func (s *Provider) Reseed(r *clusterdir.Run, machines []clusterdir.Placement) (clusterdir.Step, error) {
	reseeder, isReseeder := s.hypervisor.(Reseeder)
	if !isReseeder || !reseeder.CanReseed() {
		return clusterdir.Step{}, errors.New("this hypervisor cannot give a machine another seed")
	}
	var blocks []inventory.Machine
	for _, m := range s.Written.Machines {
		if slices.ContainsFunc(machines, func(p clusterdir.Placement) bool { return p.MAC == m.MAC }) {
			blocks = append(blocks, m)
		}
	}
	title := fmt.Sprintf("Give %s a seed for the new address, and RESTART. The disks stay as they are.", namesOf(blocks))
	return clusterdir.Step{Title: title, Check: s.hypervisor.Check, Do: func(ctx context.Context) error {
		var tasks []clusterdir.Task
		for _, p := range machines {
			machine, volume, err := s.newSeed(r, p)
			if err != nil {
				return fmt.Errorf("%s: %w", p.Name, err)
			}
			left, err := reseeder.Reseed(ctx, r, machine, volume)
			if err != nil {
				return fmt.Errorf("%s: %w", p.Name, err)
			}
			tasks = append(tasks, left...)
		}
		return pending(r, tasks)
	}}, nil
}

// newSeed returns a machine at its new address, with a seed. The node gets its final node.hcl later.
func (s *Provider) newSeed(r *clusterdir.Run, p clusterdir.Placement) (Machine, []byte, error) {
	inv, err := s.ForComparison()
	if err != nil {
		return Machine{}, nil, err
	}
	block := inv.Machines[slices.IndexFunc(inv.Machines, func(m inventory.Machine) bool { return m.MAC == p.MAC })]
	if block.Config.Bootstrap != nil {
		return Machine{}, nil, hints.With(errors.New("its new seed could initialise a second cluster"),
			"restore "+r.Dir.Path(clusterdir.RecordFile)+" from version control")
	}
	known, ticket, err := s.relocationTicket(r, p)
	if err != nil {
		return Machine{}, nil, err
	}
	// A node prefers a node.hcl that was sent to it until its seed differs, which a return to the first address need not do.
	block.NodeHCL = fmt.Appendf(slices.Clone(block.NodeHCL), "# This seed replaces an earlier one: %s\n", known.RelocationTicket)
	files, err := inv.SeedFiles(&block)
	if err != nil {
		return Machine{}, nil, err
	}
	files[node.CredentialTicket] = ticket
	key, err := sign.OpenKey(inv.SeedKey)
	if err != nil {
		return Machine{}, nil, err
	}
	volume, err := seed.Image(files, key)
	known.Address = p.Address
	return known.Machine, volume, err
}

// relocationTicket returns the same ticket in every run, so that each seed that was handed out stays good. The node needs it
// because it has no certificate for its new address.
func (s *Provider) relocationTicket(r *clusterdir.Run, p clusterdir.Placement) (known record, ticket []byte, err error) {
	known, err = s.recordOf(p)
	if err != nil {
		return known, nil, err
	}
	if known.RelocationTicket != "" {
		ticket, err = r.Access.ReadSecret(ticketFile(known.Machine))
		if err != nil {
			return known, nil, hints.With(err, "get the file from the computer that wrote the seed")
		}
		return known, ticket, nil
	}
	ticket, known.RelocationTicket, err = nodekey.NewTicket()
	if err != nil {
		return known, nil, err
	}
	if err := r.Access.WriteSecret(ticketFile(known.Machine), ticket); err != nil {
		return known, nil, err
	}
	return known, ticket, s.records.update(func(all records) { all[known.Address] = known })
}

// RecordAddresses implements [platform.Relocator]. It writes the file once, because machines may have exchanged addresses.
func (s *Provider) RecordAddresses(r *clusterdir.Run, machines []clusterdir.Placement) error {
	var moved []record
	err := s.records.update(func(all records) {
		for _, p := range machines {
			if known, found := all.withMAC(p.MAC); found {
				delete(all, known.Address)
				known.Name = p.Name
				known.Address = p.Address
				known.NodeID = p.NodeID
				known.RelocationTicket = ""
				moved = append(moved, known)
			}
		}
		for _, known := range moved {
			all[known.Address] = known
		}
	})
	if err != nil {
		return err
	}
	for _, known := range moved {
		if err := s.tidy(r, known.Machine); err != nil {
			return err
		}
	}
	return nil
}

// RecordNames implements [platform.Relocator].
func (s *Provider) RecordNames(*clusterdir.Run, clusterdir.View) error {
	return s.records.update(func(all records) {
		for _, m := range s.Written.Machines {
			if known, found := all.withMAC(m.MAC); found {
				known.Name = m.Name
				all[known.Address] = known
			}
		}
	})
}

// update writes the file only if the records change.
func (f recordFile) update(change func(records)) error {
	before, err := f.read()
	if err != nil {
		return err
	}
	after := maps.Clone(before)
	change(after)
	if maps.Equal(before, after) {
		return nil
	}
	return f.write(after)
}

// followReplaced lets an unreachable machine be replaced at its new address.
func (p *driver) followReplaced() {
	p.formerHosts = map[string][]string{}
	for _, m := range p.wanted.Machines {
		old, found := p.known.withMAC(m.MAC)
		_, isTaken := p.known[m.Address]
		_, isRelocating := p.view.RelocationOf(m.Name)
		if found && !isTaken && !isRelocating && slices.Contains(p.run.Options.Replace, m.Name) && !p.isRestore() {
			delete(p.known, old.Address)
			if !slices.ContainsFunc(p.wanted.Machines, func(other inventory.Machine) bool { return other.Address == old.Address }) {
				p.formerHosts[m.Address] = []string{old.Address}
			}
			old.Address = m.Address
			old.RelocationTicket = ""
			p.known[m.Address] = old
		}
	}
}
