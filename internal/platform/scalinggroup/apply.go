package scalinggroup

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
)

const (
	variablesFile = workDir + "/up.tfvars.json"
	planFile      = workDir + "/plan"

	planHint = "if a guard refuses the plan, undo the change; if the state is locked, wait for the other run, and only if that " +
		"has died, run terraform force-unlock in the directory"
)

// apply makes a plan, examines it, and applies that very plan. Terraform refuses it if another run has come between.
func (p *driver) apply(ctx context.Context) error {
	v, err := p.run.Observe(ctx)
	if err != nil {
		return err
	}
	seen, err := p.freshState(ctx, p.run)
	if err != nil {
		return err
	}
	wanted, err := p.target(seen.record, v, p.run.Image)
	if err != nil || seen.matches(wanted) {
		return err
	}
	first, err := p.firstShares(seen.record, wanted.Bootstrap)
	if err != nil {
		return err
	}
	if err := p.prepareApply(ctx, seen, wanted, first); err != nil {
		return err
	}
	defer os.Remove(p.dir.Path(planFile))
	plan, err := p.makePlan(ctx)
	if err != nil {
		return err
	}
	if err := errors.Join(plan.check(p.cloud.Precious, wanted), p.checkNodeConfig(plan.Outputs.Vault.After.NodeConfig)); err != nil {
		return err
	}
	if err := p.checkUnchanged(ctx, seen, wanted); err != nil {
		return err
	}
	err = p.updateRecord(ctx, func(n *record) {
		n.Applied = wanted
		n.FirstShares = first
		n.Unfinished = true
		n.TornDown = false
	})
	if err != nil {
		return err
	}
	if err := p.terraform.do(ctx, "apply", planFile); err != nil {
		return err
	}
	if err := p.retain(ctx); err != nil {
		return err
	}
	return p.recordApplied(ctx, wanted)
}

// checkUnchanged refuses a plan whose grounds have changed since a survey.
func (p *driver) checkUnchanged(ctx context.Context, before accountState, wanted target) error {
	now, err := p.freshState(ctx, p.run)
	if err != nil {
		return err
	}
	root, err := readRoot(p.dir)
	if err != nil {
		return err
	}
	inputs, err := p.inputs(root)
	switch {
	case err != nil:
		return err
	case inputs != wanted.Inputs, root.values[sizeArgument] != float64(p.cluster.Size):
		return fmt.Errorf("%s has changed while up was running", p.dir.Path(RootFile))
	case now.Applied != before.Applied, now.RootHash != wanted.RootHash:
		return errors.New("another run of up is changing the account")
	case now.size() > wanted.Size:
		return fmt.Errorf("the group has %d machines instead of %d, and an apply could destroy any of them", now.size(), wanted.Size)
	}
	return nil
}

func (p *driver) prepareApply(ctx context.Context, seen accountState, wanted target, first keys.FirstShares) error {
	if err := p.checkUnchanged(ctx, seen, wanted); err != nil {
		return err
	}
	if err := p.checkStateWasSaved(); err != nil {
		return err
	}
	if err := p.writeVariables(seen.record, wanted, first); err != nil {
		return err
	}
	if err := p.terraform.connect(ctx); err != nil {
		return err
	}
	if wanted.Size < seen.Applied.Size {
		return p.liftGuards(ctx, wanted.Size)
	}
	return nil
}

// checkStateWasSaved finds the file that Terraform leaves if it cannot save its state, as after the end of a login.
func (s *Provider) checkStateWasSaved() error {
	if _, err := os.Stat(s.dir.Path("errored.tfstate")); err == nil {
		return hints.With(errors.New("the last apply could not save Terraform's state"),
			"run terraform state push errored.tfstate in the directory, and then delete that file")
	}
	return nil
}

// liftGuards removes the module's guards of the machines that are gone.
func (p *driver) liftGuards(ctx context.Context, size int) error {
	resources, err := p.terraform.ask(ctx, "state", "list")
	if err != nil {
		return err
	}
	var guards []string
	for address := range strings.FieldsSeq(string(resources)) {
		var number int
		if _, err := fmt.Sscanf(address, `module.vault.terraform_data.guard["node-%d"]`, &number); err == nil && number > size {
			guards = append(guards, address)
		}
	}
	if len(guards) == 0 {
		return nil
	}
	return p.terraform.do(ctx, append([]string{"state", "rm"}, guards...)...)
}

// makePlan keeps the precious resources whose creation was interrupted. Terraform would replace them, although the machines
// of such a group may have started the cluster since.
func (p *driver) makePlan(ctx context.Context) (savedPlan, error) {
	plan, err := p.savePlan(ctx)
	tainted := plan.tainted(p.cloud.Precious)
	if err != nil || len(tainted) == 0 {
		return plan, err
	}
	for _, address := range tainted {
		if err := p.terraform.do(ctx, "untaint", address); err != nil {
			return plan, err
		}
	}
	return p.savePlan(ctx)
}

func (p *driver) savePlan(ctx context.Context, flags ...string) (savedPlan, error) {
	var plan savedPlan
	arguments := append([]string{"plan", "-var-file=" + variablesFile, "-out=" + planFile}, flags...)
	if err := p.terraform.do(ctx, arguments...); err != nil {
		return plan, hints.With(err, planHint)
	}
	err := p.terraform.decode(ctx, &plan, "show", "-json", planFile)
	return plan, err
}

func (p *driver) recordApplied(ctx context.Context, applied target) error {
	o, err := p.terraform.outputs(ctx)
	if err != nil {
		return err
	}
	if err := p.checkNodeConfig(o.NodeConfig); err != nil { // The first plan does not know the text.
		return err
	}
	if !p.root.Has("dns_record") && p.wanted.Bootstrap {
		p.run.Say(fmt.Sprintf("For the clients, point the DNS name %s at the load balancer %s.", p.cluster.Hostname, o.LoadBalancer))
	}
	return p.updateRecord(ctx, func(n *record) {
		n.Applied = applied
		n.Unfinished = false
		n.NodeConfig = o.NodeConfig
		if applied.Bootstrap || applied.Restore {
			n.FirstConfig = o.NodeConfig
		}
	})
}
