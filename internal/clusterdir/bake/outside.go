package bake

import (
	"os"
	"slices"

	"github.com/strongroom/strongroom/internal/clusterdir"
)

// outside is what a template takes from this computer, instead of from the directory.
type outside struct {
	used     []string // the variables of the environment, and the files that an expression has read
	located  []string // the absolute paths in attributes
	withheld string   // an input that counts as missing
}

// use notes an input, and reports whether it is available.
func (o *outside) use(input string) bool {
	if !slices.Contains(o.used, input) {
		o.used = append(o.used, input)
	}
	return input != o.withheld
}

func (o *outside) lookupEnv(name string) (value string, isSet bool) {
	value, isSet = os.LookupEnv(name)
	if !isSet || !o.use("the variable "+name) {
		return "", false
	}
	return value, true
}

// OutsideInputs returns the files and the variables of this computer without which another one would not recognize the kept
// image. It finds those of expressions by reading the template without each of them, so a mirror's address is not among them.
func OutsideInputs(dir clusterdir.Directory) []string {
	c, err := readRecipe(dir)
	if err != nil { // KeptImage reports it.
		return nil
	}
	inputs, err := c.inputs()
	if err != nil {
		return nil
	}
	needed := slices.DeleteFunc(c.named, func(path string) bool { return !slices.Contains(c.outside.located, path) })
	for _, input := range c.outside.used {
		if inputsWithout(dir, input) != inputs {
			needed = append(needed, input)
		}
	}
	slices.Sort(needed)
	return slices.Compact(needed)
}

// inputsWithout returns "" if the template cannot be read without an input.
func inputsWithout(dir clusterdir.Directory, withheld string) string {
	c, err := readRecipeWithout(dir, withheld)
	if err != nil {
		return ""
	}
	inputs, _ := c.inputs()
	return inputs
}
