package scalinggroup

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/strongroom/strongroom/internal/base/hcldepth"
	"github.com/strongroom/strongroom/modules"
)

const argumentsDir = workDir + "/arguments"

// nodeConfigVariables returns the names of the variables of the module node-config.
func nodeConfigVariables() ([]string, error) {
	const declarations = "node-config/variables.tf"
	content, _ := modules.Files.ReadFile(declarations) // It is embedded.
	body, err := hcldepth.Parse(content, declarations)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, variable := range body.Blocks {
		names = append(names, variable.Labels[0])
	}
	return names, nil
}

// validateArguments passes the root's plain values straight to the module node-config. Terraform would otherwise apply the
// rules of that inner module only in a plan, which needs the store and a published image.
func (t *terraform) validateArguments(ctx context.Context, root *Root) error {
	names, err := nodeConfigVariables()
	if err != nil {
		return err
	}
	call := "variable \"unknown\" {}\nmodule \"vault\" {\nsource = \"../../modules/node-config\"\n"
	for _, name := range names {
		value := "var.unknown"
		if root.values[name] != nil {
			value = `jsondecode(file("values.json")).` + name
		}
		call += name + " = " + value + "\n"
	}
	values, err := json.Marshal(root.values)
	if err != nil {
		return err
	}
	for name, content := range map[string][]byte{"call.tf": []byte(call + "}\n"), "values.json": values} {
		if err := writeFile(t.run.Dir, argumentsDir+"/"+name, content); err != nil {
			return err
		}
	}
	for _, command := range []string{"get", "validate"} {
		if _, err := t.ask(ctx, "-chdir="+argumentsDir, command); err != nil {
			return fmt.Errorf("check the arguments in %s: %w", t.run.Dir.Path(RootFile), err)
		}
	}
	return nil
}
