package vm

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/sign"
	"github.com/strongroom/strongroom/internal/catalogue/netconf"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/platform"
)

// Create implements [platform.Driver].
func (p *driver) Create(all []platform.Machine) []clusterdir.Step {
	var missing, awaited []inventory.Machine
	for _, m := range all {
		awaited = append(awaited, p.block(m))
		if m.Stage != platform.Starting {
			missing = append(missing, p.block(m))
		}
	}
	if len(missing) == 0 {
		return []clusterdir.Step{p.admitStep(awaited...)}
	}
	return []clusterdir.Step{p.createStep(missing...), p.admitStep(awaited...)}
}

// PowerOn implements [platform.Driver].
func (p *driver) PowerOn(all []platform.Machine) []clusterdir.Step {
	var steps []clusterdir.Step
	for _, m := range all {
		recorded := p.known[m.Address].Machine
		steps = append(steps, clusterdir.Step{Title: "Switch " + m.Name + " on.", Check: p.hypervisor.Check,
			Do: func(ctx context.Context) error { return p.hypervisor.SwitchOn(ctx, p.run, recorded) }})
	}
	return steps
}

// block returns the inventory's entry of a machine that is not surplus.
func (p *driver) block(m platform.Machine) inventory.Machine {
	return p.wanted.Machines[slices.IndexFunc(p.wanted.Machines, func(block inventory.Machine) bool { return block.Address == m.Address })]
}

func (p *driver) createStep(missing ...inventory.Machine) clusterdir.Step {
	title := "Create the machines of %s, each with its signed node.hcl."
	if len(missing) == 1 {
		title = "Create the machine of %s, with its signed node.hcl."
	}
	if p.states[missing[0].Address] == platform.Unknown {
		title = "Write the disk, the volumes with node.hcl and the hypervisor's commands for %s."
	}
	return clusterdir.Step{Title: fmt.Sprintf(title, namesOf(missing)), NeedsImage: true,
		Check: func(ctx context.Context) error { return p.checkCreation(ctx, missing) },
		Do:    func(ctx context.Context) error { return p.createMissing(ctx, missing) }}
}

// checkCreation finds what would keep a new node from starting, or from getting its certificate.
func (p *driver) checkCreation(ctx context.Context, missing []inventory.Machine) error {
	root, err := p.Facts().OpenRoot(p.run.Dir)
	if err != nil {
		return err
	}
	key, err := sign.OpenKey(p.wanted.SeedKey)
	if err != nil {
		return err
	}
	problems := []error{p.hypervisor.Check(ctx)}
	if !bake.IsGiven(p.run.Dir) { // The lab passes the seeds of such an image as credentials, which need no signature.
		problems = append(problems, seed.CheckSigner(key, p.image.Parameters))
	}
	for _, m := range missing {
		files, err := p.wanted.SeedFiles(&m)
		if err != nil {
			problems = append(problems, err)
			continue
		}
		names, _ := m.Config.FixedNames()
		err = errors.Join(root.CheckNames(names), p.image.Refuses(m.Config, validate.FirstBoot),
			validate.CheckFounder(p.image, m.Config, files, time.Now()))
		if err != nil {
			problems = append(problems, fmt.Errorf("%s: %w", m.Name, err))
		}
	}
	return errors.Join(problems...)
}

func (p *driver) createMissing(ctx context.Context, missing []inventory.Machine) error {
	p.tasks = nil // The machines of earlier steps have started.
	if err := p.checkNoMembers(ctx, missing); err != nil {
		return err
	}
	if err := p.destroyPredecessors(ctx); err != nil {
		return err
	}
	nobodyHasCommands := slices.ContainsFunc(missing, func(m inventory.Machine) bool { return p.known[m.Address].Ticket == "" })
	for _, m := range missing {
		if err := p.create(ctx, m.Name); err != nil {
			return fmt.Errorf("%s: %w", m.Name, err)
		}
	}
	if nobodyHasCommands && len(p.tasks) > 0 {
		return p.handOver()
	}
	for _, task := range p.tasks {
		p.run.Say("If it has not been done yet: " + task.Text + " " + strings.Join(task.Commands, "; "))
	}
	return nil
}

// handOver leaves new tasks to a person. Only a first start goes on to wait, because a later run would hold the cluster's lock.
func (p *driver) handOver() error {
	if !p.run.Attended || p.existed || p.isRestore() {
		return pending(p.run, p.tasks)
	}
	p.run.Say("Do this in another terminal. This command waits for the machines, and then continues.")
	for _, task := range p.tasks {
		p.run.Say("  * " + task.Text)
		for _, command := range task.Commands {
			p.run.Say("      " + command)
		}
	}
	return nil
}

// checkNoMembers asks the cluster itself, because the records of this copy of the directory may be outdated.
func (p *driver) checkNoMembers(ctx context.Context, missing []inventory.Machine) error {
	if !p.existed || p.isRestore() {
		return nil
	}
	api, logout, err := p.live.Login(ctx)
	if err != nil {
		return err
	}
	defer logout()
	members, err := listMembers(ctx, api)
	if err != nil {
		return err
	}
	for _, m := range missing {
		if slices.ContainsFunc(members, platform.FromInventory(m, p.view).Runs) {
			return hints.With(fmt.Errorf("%s is a member that does not answer", m.Name), "switch its machine on; "+p.run.ReplaceHint(m.Name))
		}
	}
	return nil
}

// create derives node.hcl again, because an earlier step may have replaced a key.
func (p *driver) create(ctx context.Context, name string) error {
	current, err := p.ForNewMachines(p.run)
	if err != nil {
		return err
	}
	if err := p.RecordSeeds(current, name); err != nil {
		return err
	}
	m := current.Machines[slices.IndexFunc(current.Machines, func(m inventory.Machine) bool { return m.Name == name })]
	files, err := current.SeedFiles(&m)
	if err != nil {
		return err
	}
	files[node.CredentialTicket], err = p.ticket(m)
	if err != nil {
		return err
	}
	key, err := sign.OpenKey(p.wanted.SeedKey)
	if err != nil {
		return err
	}
	volume, err := seed.Image(files, key)
	if err != nil {
		return err
	}
	machine := p.known[m.Address].Machine
	machine.NeedsMAC = findsPortByMAC(m)
	tasks, err := p.hypervisor.Create(ctx, p.run, machine, volume)
	p.tasks = append(p.tasks, tasks...)
	return err
}

func findsPortByMAC(m inventory.Machine) bool {
	matches := func(link netconf.Interface) bool { return link.Match.MACAddress == m.MAC }
	return m.Config.Network != nil && slices.ContainsFunc(m.Config.Network.Interfaces(), matches)
}

// TicketFiles matches the tickets of the machines that have not started yet.
const TicketFiles = clusterdir.KeysDir + "/ticket-*.age"

func ticketFile(m Machine) string { return strings.Replace(TicketFiles, "*", m.Label, 1) }

func (p *driver) lacksTicket(r record) bool {
	_, err := os.Stat(p.run.Dir.Path(ticketFile(r.Machine)))
	return r.Ticket != "" && errors.Is(err, os.ErrNotExist)
}

// ticket returns the same ticket in every run and on every computer, so that each seed that was handed out stays good.
func (p *driver) ticket(m inventory.Machine) ([]byte, error) {
	r := p.known[m.Address]
	if r.Ticket != "" {
		ticket, err := p.run.Access.ReadSecret(ticketFile(r.Machine))
		if err != nil {
			return nil, hints.With(err, "get the file from the computer that wrote the seed; "+p.run.ReplaceHint(m.Name))
		}
		return ticket, nil
	}
	ticket, fingerprint, err := nodekey.NewTicket()
	if err != nil {
		return nil, err
	}
	label := fmt.Sprintf("%.56s-%.6s", strings.ReplaceAll(m.Name, ".", "-"), strings.TrimPrefix(fingerprint, "sha256:"))
	r.Machine = Machine{Name: m.Name, Label: label, MAC: m.MAC, Address: m.Address}
	r.Purpose = p.purposeOf(m)
	r.Ticket = fingerprint
	if err := p.run.Access.WriteSecret(ticketFile(r.Machine), ticket); err != nil {
		return nil, err
	}
	return ticket, p.save(r)
}

// tidy deletes the ticket and the seed of a machine that has started, or never will.
func (s *Provider) tidy(r *clusterdir.Run, m Machine) error {
	return errors.Join(os.RemoveAll(r.Dir.Path(ticketFile(m))), s.hypervisor.Tidy(m))
}

const commitFirst = " To do that on another computer, commit the directory first."

// pending ends a run that has left tasks to a person. It is nil without tasks.
func pending(r *clusterdir.Run, tasks []clusterdir.Task) error {
	if len(tasks) == 0 {
		return nil
	}
	last := clusterdir.Task{Text: "Then continue." + r.Dir.CommitAdvice(commitFirst), Commands: []string{r.UpCommand()}}
	return &clusterdir.Pending{Tasks: append(tasks, last)}
}

func namesOf(list []inventory.Machine) string {
	var names []string
	for _, m := range list {
		names = append(names, m.Name)
	}
	return strings.Join(names, ", ")
}
