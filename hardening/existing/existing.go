// Package existing embeds the catalogue of the checks for hosts that Strongroom did not bake.
//
// It is apart from package hardening, so that hostcheck can use it without parsing the controls of baked hosts.
package existing

import (
	"bytes"
	_ "embed"
	"sync"

	"go.yaml.in/yaml/v4"
)

// Layout is the layout in the profile of such a host.
const Layout = "existing"

// Check describes one check.
type Check struct {
	ID        string   `yaml:"id"`
	Title     string   `yaml:"title"`
	Severity  string   `yaml:"severity"`
	Guide     []string `yaml:"guide"`
	Rationale string   `yaml:"rationale"`
	// Procedure tells people what to do, for a recommendation that cannot be verified on a host.
	Procedure string `yaml:"procedure"`
}

//go:embed checks.yaml
var source []byte

// Checks returns the checks in the order of the guide. The result is shared and must not be modified.
func Checks() []Check { return parsed() }

var parsed = sync.OnceValue(func() []Check {
	var file struct {
		Checks []Check `yaml:"checks"`
	}
	decoder := yaml.NewDecoder(bytes.NewReader(source))
	decoder.KnownFields(true)
	if err := decoder.Decode(&file); err != nil {
		panic("hardening/existing/checks.yaml: " + err.Error()) // The file is part of the program, and tests read it.
	}
	return file.Checks
})
