package scalinggroup

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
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
	config, err := p.terraform.previewNodeConfig(ctx, values, p.cloud.Sample)
	if err != nil {
		return fmt.Errorf("check the arguments in %s: %w", p.dir.Path(RootFile), err)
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
	return values, nil
}

// previewNodeConfig plans the module node-config alone, which needs neither a provider nor a state.
func (t *terraform) previewNodeConfig(ctx context.Context, values map[string]any, sample string) (string, error) {
	const (
		module = "-chdir=" + modulesDir + "/node-config"
		back   = "../../../" // from there to the cluster's directory

		valuesFile = workDir + "/preview/values.tfvars.json"
		sampleFile = workDir + "/preview/sample.tfvars"
		savedFile  = workDir + "/preview/plan"
	)
	encoded, err := json.Marshal(values)
	if err != nil {
		return "", err
	}
	for name, content := range map[string][]byte{valuesFile: encoded, sampleFile: []byte(sample)} {
		if err := writeFile(t.run.Dir, name, content); err != nil {
			return "", err
		}
	}
	_, err = t.ask(ctx, module, "plan", "-lock=false", "-var-file="+back+valuesFile, "-var-file="+back+sampleFile, "-out="+back+savedFile)
	if err != nil {
		return "", err
	}
	var plan struct {
		Outputs struct{ Text struct{ After string } } `json:"output_changes"`
	}
	err = t.decode(ctx, &plan, module, "show", "-json", back+savedFile)
	return plan.Outputs.Text.After, err
}
