package baremetal

import (
	"context"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform"
	"github.com/strongroom/strongroom/internal/platform/baremetal/rack"
)

// PlanTeardown implements [platform.Provider]. It asks no BMC. The installer erases a disk only if its node is this cluster's.
func (s provider) PlanTeardown(_ context.Context, r *clusterdir.Run, v clusterdir.View) (platform.Teardown, error) {
	record, err := r.Dir.Record()
	if err != nil {
		return platform.Teardown{}, err
	}
	p := &driver{provider: s, run: r, view: v}
	p.former, err = p.formerMachines()
	if err != nil {
		return platform.Teardown{}, err
	}
	t := platform.Teardown{Left: p.leftovers}
	for _, m := range slices.Concat(s.Written.Machines, p.former) {
		mayLackRecord := record.ClusterID != "" && !rack.WasErased(s.Written, m.Name)
		isKnownAsNode := rack.HasSecrets(s.Written, m.Name) || v.NodeAt(m.Address).Answers()
		if !isKnownAsNode && !mayLackRecord {
			continue
		}
		listed := platform.FromInventory(m, v)
		listed.MayHaveData = true
		t.Machines = append(t.Machines, listed)
		t.Destroy = append(t.Destroy, p.teardownStep(m.Name, isKnownAsNode))
	}
	return t, nil
}

func (p *driver) teardownStep(name string, isKnownAsNode bool) clusterdir.Step {
	title := fmt.Sprintf("ERASE THE DISK of %s, and switch it off.", name)
	step := p.eraseStep(title, rack.Erasure{Name: name, Abandon: true}, alreadyReleased, p.former...)
	step.Check = withHint(step.Check, fmt.Sprintf("if %s is gone for good, delete its block in %s, and %s", name, p.Written.Path, blockPath(p.run.Dir, name)))
	if !isKnownAsNode {
		isUnused := p.checkStatus(name, checkUnused, p.former...)
		step.Check = inSequence(isUnused, step.Check)
		step.Do = inSequence(isUnused, step.Do)
	}
	return step
}

// checkUnused protects a machine that has a block in the inventory, but may never have been installed.
func checkUnused(s rack.Status) error {
	if runsUnknownSystem(s) {
		return hints.With(fmt.Errorf("%s is on, and nothing shows that it is a node of this cluster, so it may be in use", s.Name),
			"if it has never been a node, delete its block; otherwise switch it off")
	}
	return nil
}

func (p *driver) leftovers(context.Context) ([]platform.Leftover, error) {
	for _, m := range p.Written.Machines {
		if rack.WasErased(p.Written, m.Name) {
			text := "The machines, which are switched off. Their firmware still trusts the cluster's key for Secure Boot, and " +
				p.run.Dir.Path("rack.state/erasures") + " records how their disks were erased."
			return []platform.Leftover{{Task: clusterdir.Task{Text: text}}}, nil
		}
	}
	return nil, nil
}
