package scalinggroup

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
)

const (
	inNodeConfig   = "-chdir=" + modulesDir + "/node-config"
	fromNodeConfig = "../../../" // to the cluster's directory

	previewValues = workDir + "/preview/values.tfvars.json"
	previewSample = workDir + "/preview/sample.tfvars"
	previewPlan   = workDir + "/preview/plan"
)

// checkFirstNodeConfig checks the node.hcl of the first machines before they exist. The plan of the first apply does not know
// that text, because it contains the ids of new resources, so the cloud's sample takes their place.
func (p *driver) checkFirstNodeConfig(ctx context.Context) error {
	if p.seen.hasApplied() || p.cloud.Sample == "" {
		return nil
	}
	names, err := nodeConfigVariables()
	if err != nil {
		return err
	}
	if computed := p.root.computedAmong(names); len(computed) > 0 {
		p.warnUnchecked("node.hcl", "only Terraform can evaluate "+strings.Join(computed, ", "))
		return nil
	}
	values, err := p.argumentValues(names)
	if err != nil {
		return err
	}
	if err := p.terraform.planPreview(ctx, values, p.cloud.Sample); err != nil {
		return fmt.Errorf("check the arguments in %s: %w", p.dir.Path(RootFile), err)
	}
	config, err := p.terraform.readPreview(ctx)
	if err != nil { // That says nothing against the arguments, and the apply checks the real text.
		p.warnUnchecked("node.hcl", hints.Render(err))
		return ctx.Err()
	}
	return p.checkNodeConfig(config)
}

// argumentValues returns those of some arguments that the root sets, to a plain value or to the field of var.up.
func (p *driver) argumentValues(names []string) (map[string]any, error) {
	first, err := p.firstShares(p.seen.record, p.wanted.Bootstrap)
	if err != nil {
		return nil, err
	}
	up, err := p.upVariable(p.seen.record, p.wanted, first)
	if err != nil {
		return nil, err
	}
	values := map[string]any{}
	for _, name := range names {
		switch {
		case p.root.values[name] != nil:
			values[name] = p.root.values[name]
		case p.root.derives(name):
			values[name] = up[name]
		}
	}
	maps.Copy(values, isolation(p.dir))
	return values, nil
}

// planPreview plans the module node-config alone, which needs neither a provider nor a state.
func (t *terraform) planPreview(ctx context.Context, values map[string]any, sample string) error {
	encoded, err := json.Marshal(values)
	if err != nil {
		return err
	}
	for name, content := range map[string][]byte{previewValues: encoded, previewSample: []byte(sample)} {
		if err := writeFile(t.run.Dir, name, content); err != nil {
			return err
		}
	}
	_, err = t.ask(ctx, inNodeConfig, "plan", "-lock=false", "-out="+fromNodeConfig+previewPlan,
		"-var-file="+fromNodeConfig+previewValues, "-var-file="+fromNodeConfig+previewSample)
	return err
}

// readPreview returns the node.hcl of that plan.
func (t *terraform) readPreview(ctx context.Context) (string, error) {
	var plan struct {
		Outputs struct{ Text struct{ After string } } `json:"output_changes"`
	}
	err := t.decode(ctx, &plan, inNodeConfig, "show", "-json", fromNodeConfig+previewPlan)
	return plan.Outputs.Text.After, err
}
