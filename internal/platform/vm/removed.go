package vm

import (
	"context"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/platform"
)

// This file ends the machines whose blocks were deleted. If a person has to destroy one, its record stays until it is gone,
// because its disk and its seed contain secrets.

var _ platform.Remover = (*Provider)(nil)

// RemovalTasks implements [platform.Remover].
func (s *Provider) RemovalTasks(r *clusterdir.Run) ([]clusterdir.Task, error) {
	known, err := s.records.read()
	var tasks []clusterdir.Task
	for _, removed := range known.sorted() {
		if removed.awaitsDestruction() && !s.describes(removed.Address) {
			text := fmt.Sprintf("%s at %s was removed, but its machine may still exist, with its disk and its seed. An admin must destroy it, and then run up.",
				removed.Name, removed.Address)
			tasks = append(tasks, clusterdir.Task{Text: text + removed.Predecessor.howToFind(), Commands: []string{r.Dir.Command("up")}})
		}
	}
	return tasks, err
}

func (m Machine) howToFind() string {
	if m.Label == "" {
		return " Its MAC address is " + m.MAC + "."
	}
	return fmt.Sprintf(" The hypervisor calls it %s, and up has written %s/%s for it.", m.Label, scriptsDir, destroyFile(m))
}

func (p *driver) finishSteps(ctx context.Context) ([]clusterdir.Step, error) {
	var leaving, silent []record
	for _, r := range p.former() {
		if !r.awaitsDestruction() {
			leaving = append(leaving, r)
			continue
		}
		runs, err := p.stillRuns(ctx, r)
		if err != nil {
			return nil, err
		}
		if !runs {
			silent = append(silent, r)
		}
	}
	var steps []clusterdir.Step
	if len(silent) > 0 {
		title := "Forget the machines of %s, whose nodes do not answer. Agree only if they have been destroyed, and not just switched off."
		steps = append(steps, clusterdir.Step{Title: fmt.Sprintf(title, placesOf(silent)), Do: func(context.Context) error { return p.forget(silent) }})
	}
	if len(leaving) > 0 {
		steps = append(steps, clusterdir.Step{Title: fmt.Sprintf("Delete the machines of %s.", placesOf(leaving)), Do: p.destroyFormer})
	}
	return steps, nil
}

func placesOf(all []record) string {
	var places []string
	for _, r := range all {
		places = append(places, r.Name+" at "+r.Address)
	}
	return strings.Join(places, ", ")
}

// stillRuns also counts a node whose certificate has expired since its removal.
func (p *driver) stillRuns(ctx context.Context, r record) (bool, error) {
	n, err := p.live.Ask(ctx, p.view, r.Address)
	return n.Answers() || nodeclient.MayBeAlive(n.Err), err
}

func (p *driver) forget(gone []record) error {
	for _, r := range gone {
		delete(p.known, r.Address)
	}
	return p.records.write(p.known)
}

func (p *driver) destroyFormer(ctx context.Context) error {
	p.tasks = nil // The new machines have started.
	for _, r := range p.former() {
		if !r.isVacant() {
			return fmt.Errorf("%s has not left the cluster, so its machine is untouched", r.Name)
		}
		tasks, err := p.hypervisor.Destroy(ctx, p.run, *r.Predecessor)
		if err != nil {
			return err
		}
		p.tasks = append(p.tasks, tasks...)
		if len(tasks) == 0 {
			delete(p.known, r.Address)
			continue
		}
		r.HandedOver = true
		p.known[r.Address] = r
	}
	if err := p.records.write(p.known); err != nil {
		return err
	}
	return pending(p.run, p.tasks)
}
