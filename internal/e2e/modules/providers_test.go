package modules_test

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/hashicorp/go-version"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// The other tests run the providers of conda-forge, which are older than those that users get.
func TestModulesAndExamplesAdmitTheCurrentProviders(t *testing.T) {
	current := map[string]string{"aws": "6.75.0", "azapi": "2.14.0", "azurerm": "5.16.0", "google": "8.12.0", "time": "0.14.2", "vault": "5.14.0"}
	// This release uses an API of Key Vault that Azure retires on 27 February 2027.
	unusable := map[string]string{"azurerm": "4.80.0"}

	requirement := regexp.MustCompile(`source += "\w+/(\w+)",?\s+version += "(.+?)"`)
	seen := map[string]bool{}
	for _, top := range []string{"modules", "examples"} {
		for _, file := range must.Get(filepath.Glob(filepath.Join(tooltest.Root(t), top, "*", "*.tf"))) {
			for _, match := range requirement.FindAllStringSubmatch(string(must.Get(os.ReadFile(file))), -1) {
				provider, constraint := match[1], must.Get(version.NewConstraint(match[2]))
				seen[provider] = true
				if !constraint.Check(must.Get(version.NewVersion(current[provider]))) {
					t.Errorf("%s excludes %s %s", file, provider, current[provider])
				}
				if old, found := unusable[provider]; found && constraint.Check(must.Get(version.NewVersion(old))) {
					t.Errorf("%s admits %s %s", file, provider, old)
				}
			}
		}
	}
	if len(seen) != len(current) {
		t.Errorf("only these providers are required: %v", seen)
	}
}
