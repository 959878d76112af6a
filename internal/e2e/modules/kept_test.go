package modules_test

import (
	"maps"
	"regexp"
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/platform/aws"
	azureplatform "github.com/strongroom/strongroom/internal/platform/azure"
	"github.com/strongroom/strongroom/internal/platform/gcp"
	"github.com/strongroom/strongroom/internal/platform/scalinggroup"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/modules"
)

// A resource that is added to storage.tf, or renamed there, would otherwise be destroyed without --delete-backups.
func TestTeardownKeepsTheStorageOfEachModule(t *testing.T) {
	keptAsDependencies := []string{"azurerm_role_assignment.operator", "time_sleep.operator"}
	for _, cloud := range []scalinggroup.Cloud{aws.Platform(), gcp.Platform(), azureplatform.Platform()} {
		var want []string
		content := string(must.Get(modules.Files.ReadFile(cloud.Name() + "/storage.tf")))
		for _, block := range regexp.MustCompile(`(?m)^resource "(\w+)" "(\w+)"`).FindAllStringSubmatch(content, -1) {
			if address := block[1] + "." + block[2]; !slices.Contains(keptAsDependencies, address) {
				want = append(want, address)
			}
		}
		slices.Sort(want)
		if got := slices.Sorted(maps.Keys(cloud.Kept)); !slices.Equal(got, want) {
			t.Errorf("%s keeps %q, want %q", cloud.Name(), got, want)
		}
	}
}
