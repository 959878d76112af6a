package scalinggroup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform"
)

// teardown destroys a part of Terraform's state. What it keeps stays in that state, so that a restore finds it there.
type teardown struct {
	*driver
	// ofMachines go in any case, and ofRestore only with the backups. Both are as they were shown in the plan.
	ofMachines, ofRestore resources
	hasPurged             bool
}

// PlanTeardown implements [platform.Provider].
func (s *Provider) PlanTeardown(ctx context.Context, r *clusterdir.Run, v clusterdir.View) (platform.Teardown, error) {
	seen, err := s.freshState(ctx, r)
	if err != nil {
		return platform.Teardown{}, err
	}
	p := &teardown{driver: s.newDriver(r, v, seen)}
	p.imageIsGone = s.lacksImage(ctx, seen)
	if err := p.divide(ctx); err != nil {
		return platform.Teardown{}, err
	}
	t := platform.Teardown{Machines: p.listMachines(), Warnings: p.dependentWarnings(), Left: p.leftovers}
	if len(p.ofMachines) > 0 || (seen.hasApplied() && !seen.TornDown) {
		t.Destroy = []clusterdir.Step{{Title: p.title(), Do: p.destroyMachines}}
	}
	if seen.hasApplied() || seen.Secret != "" || len(seen.images()) > 0 {
		title := "DELETE THE SEAL'S KEY unless it is an existing_key, THE BUCKET OF THE BACKUPS, the secrets and the published images."
		t.Purge = []clusterdir.Step{{Title: title, Do: p.purge}}
	}
	return t, nil
}

// divide sorts the resources in the state, if that is the state of the group's machines.
func (p *teardown) divide(ctx context.Context) error {
	hasMachines := len(p.seen.machines) > 0
	switch {
	case !p.seen.hasApplied() && hasMachines:
		return p.foreignGroupError()
	case !p.seen.hasApplied():
		return nil
	}
	if err := errors.Join(p.checkNotRenamed(), p.checkStateWasSaved()); err != nil {
		return err
	}
	all, err := p.terraform.resources(ctx)
	if err != nil {
		return err
	}
	p.ofMachines = all.destroyable(func(r resource) bool { return p.isKept(r) || p.isUsersData(r) })
	p.ofRestore = all.destroyable(p.isUsersData).where(func(r resource) bool { return !p.ofMachines.contains(r) })
	if hasMachines && len(p.ofMachines) == 0 {
		return p.survivorsError(p.seen.machines)
	}
	return nil
}

func (p *teardown) isKept(r resource) bool {
	_, isListed := p.cloud.Kept[r.localAddress()]
	return r.isOwn() && isListed
}

// isUsersData is true for a key, a bucket and the like that people have added to the root.
func (p *teardown) isUsersData(r resource) bool {
	return !r.isOwn() && slices.Contains(p.cloud.Precious, r.Type)
}

func (p *teardown) survivorsError(machines []Machine) error {
	return hints.With(fmt.Errorf("the state does not let Terraform destroy %s", list(machines)),
		"restore the backend block in "+RootFile+", or the previous version of the state; if a key or a bucket of yours depends on the group, end that")
}

func (p *teardown) title() string {
	const rest = "the load balancer and all else that only the machines need, with Terraform."
	if len(p.seen.machines) == 0 {
		return "Destroy " + rest
	}
	return fmt.Sprintf("DESTROY THE MACHINES %s with their disks, %s", list(p.seen.machines), rest)
}

func (p *teardown) dependentWarnings() []string {
	going := p.ofMachines
	if p.run.Options.DeleteBackups {
		going = slices.Concat(going, p.ofRestore)
	}
	dependent := going.where(func(r resource) bool { return !r.isOwn() })
	if len(dependent) == 0 {
		return nil
	}
	return []string{"Terraform also DESTROYS YOUR OWN RESOURCES that depend on the cluster: " + strings.Join(dependent.addresses(), ", ")}
}

func (p *teardown) destroyMachines(ctx context.Context) error {
	// If the teardown is given up, the next up applies the root again, and with it the guards.
	if err := p.updateRecord(ctx, func(n *record) { n.Unfinished = true }); err != nil {
		return err
	}
	if err := p.stopRetaining(ctx); err != nil {
		return err
	}
	if err := p.destroyResources(ctx, p.ofMachines); err != nil {
		return err
	}
	err := p.run.Retry(ctx, wait.Every(pace).For(p.run.Options.Timeout), func() error {
		seen, err := p.freshState(ctx, p.run)
		if err == nil && len(seen.machines) > 0 {
			return p.survivorsError(seen.machines)
		}
		return err
	})
	if err != nil {
		return err
	}
	return p.updateRecord(ctx, func(n *record) {
		n.TornDown = true
		n.Applied.Bootstrap = false
	})
}

// destroyResources makes a plan, examines it, and applies that very plan.
func (p *teardown) destroyResources(ctx context.Context, planned resources) error {
	if len(planned) == 0 {
		return nil
	}
	all, err := p.terraform.resources(ctx)
	if err != nil {
		return err
	}
	going := all.where(planned.contains)
	if err := p.writeAppliedVariables(); err != nil {
		return err
	}
	defer os.Remove(p.dir.Path(planFile))
	if err := p.allowDeletion(ctx, going.where(resource.refusesDeletion)); err != nil {
		return err
	}
	if guards := going.where(resource.isGuard); len(guards) > 0 {
		if err := p.terraform.do(ctx, append([]string{"state", "rm"}, guards.addresses()...)...); err != nil {
			return err
		}
	}
	going = going.where(func(r resource) bool { return !r.isGuard() })
	if len(going) == 0 { // A plan without a target would destroy everything.
		return nil
	}
	flags := []string{"-destroy"}
	if p.imageIsGone { // The module would look it up.
		flags = append(flags, "-refresh=false")
	}
	return p.applyOnly(ctx, "delete", going, flags...)
}

// writeAppliedVariables takes the values from the notes, so that any computer has them.
func (p *teardown) writeAppliedVariables() error {
	first, err := p.firstShares(p.seen.record, false)
	if err != nil {
		return err
	}
	return p.writeVariables(p.seen.record, p.seen.Applied, first)
}

// allowDeletion applies force_destroy, which Terraform takes from the state. If the run is killed, the next one deletes the
// file with the override when it unpacks the module.
func (p *teardown) allowDeletion(ctx context.Context, buckets resources) error {
	if len(buckets) == 0 {
		return nil
	}
	var override []byte
	for _, b := range buckets {
		override = fmt.Appendf(override, "resource %q %q {\n  force_destroy = true\n}\n", b.Type, b.Name)
	}
	name := modulesDir + "/" + p.cloud.Name() + "/teardown_override.tf"
	if err := writeFile(p.dir, name, override); err != nil {
		return err
	}
	defer os.Remove(p.dir.Path(name))
	return p.applyOnly(ctx, "update", buckets)
}

// applyOnly refuses a plan that does anything but one action, or touches anything but the targets.
func (p *teardown) applyOnly(ctx context.Context, action string, targets resources, flags ...string) error {
	plan, err := p.savePlan(ctx, append(flags, targets.targets()...)...)
	if err != nil {
		return err
	}
	for _, c := range plan.Changes {
		isIdle := c.Mode != "managed" || slices.Equal(c.Change.Actions, []string{"no-op"})
		isWanted := slices.Equal(c.Change.Actions, []string{action}) && targets.contains(resource{Module: c.Module, Type: c.Type, Name: c.Name})
		if !isIdle && !isWanted {
			return hints.With(fmt.Errorf("the plan of Terraform would also %s %s, so it was not applied", strings.Join(c.Change.Actions, " and "), c.Address),
				"undo the changes in "+RootFile+" that have not been applied")
		}
	}
	return p.terraform.do(ctx, "apply", planFile)
}

// purge resets the notes last, so that an interrupted run still finds the images.
func (p *teardown) purge(ctx context.Context) error {
	if err := p.destroyResources(ctx, p.ofRestore); err != nil {
		return err
	}
	for _, name := range p.secrets() {
		if err := p.account.DeleteSecret(ctx, name); err != nil {
			return fmt.Errorf("delete the secret %s: %w", name, err)
		}
	}
	for _, id := range p.seen.images() {
		if err := p.deleteImage(ctx, id); err != nil {
			return fmt.Errorf("delete the image %s: %w", id, err)
		}
	}
	p.hasPurged = true
	return p.updateRecord(ctx, func(n *record) { *n = record{Schema: n.Schema, content: n.content} })
}

// secrets returns those that Terraform does not know.
func (p *teardown) secrets() []string {
	stated := slices.Sorted(maps.Keys(p.root.Map(holdersArgument)))
	return p.account.Secrets(slices.Concat(p.seen.FirstShares.Roster.Names(), stated, []string{provisionerArgument}))
}

func (p *teardown) deleteImage(ctx context.Context, id string) error {
	if err := p.account.DeleteImage(ctx, id); err != nil {
		return err
	}
	return p.run.Retry(ctx, wait.Every(pace).For(p.run.Options.Timeout), func() error {
		if !p.account.ImageIsGone(ctx, id) {
			return errors.New("the cloud still lists the image")
		}
		return nil
	})
}

// images returns the ids of all images that are known to have been published.
func (n record) images() []string {
	if n.ImageID == "" || slices.Contains(n.EarlierImages, n.ImageID) {
		return n.EarlierImages
	}
	return append(slices.Clone(n.EarlierImages), n.ImageID)
}
