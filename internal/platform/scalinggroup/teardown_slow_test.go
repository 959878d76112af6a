//go:build slow

package scalinggroup

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// The key depends on an address, as it does on Google Cloud. The balancer's deletion fails while the file "busy" exists.
const teardownModule = `
resource "terraform_data" "address" {}
resource "terraform_data" "key" { input = terraform_data.address.id }

resource "terraform_data" "balancer" {
  input = terraform_data.address.id
  provisioner "local-exec" {
    when    = destroy
    command = "test ! -e busy"
  }
}

resource "terraform_data" "machines" {
  input = [terraform_data.balancer.id, terraform_data.key.id]
  provisioner "local-exec" {
    when    = destroy
    command = "rm -r machines"
  }
}
`

func (s *scene) planTeardown() (platform.Teardown, error) {
	return s.open().PlanTeardown(s.t.Context(), s.run, clusterdir.View{})
}

func TestTeardownKeepsWhatARestoreNeeds(t *testing.T) {
	s := newScene(t)
	s.useTerraform()
	s.run.Options.Timeout = time.Minute
	must.NoError(t, writeFile(s.run.Dir, "module/teardown.tf", []byte(teardownModule)))
	must.NoError(t, writeFile(s.run.Dir, "own.tf", []byte(`resource "terraform_data" "own" {}`)))
	must.NoError(t, s.do())
	s.start("a1", "b1", "c1")
	s.silence()
	keyOf := func() string {
		p, _ := s.listen()
		return must.Get(p.terraform.resources(t.Context())).where(func(r resource) bool { return r.Name == "key" })[0].ids()
	}
	key := keyOf()

	must.NoError(t, os.Rename(s.run.Dir.Path("terraform.tfstate"), s.run.Dir.Path("elsewhere")))
	_, err := s.planTeardown()
	expectError(t, err, "does not let Terraform destroy a1, b1, c1")
	must.NoError(t, os.Rename(s.run.Dir.Path("elsewhere"), s.run.Dir.Path("terraform.tfstate")))

	must.NoError(t, writeFile(s.run.Dir, "busy", nil))
	expectError(t, must.Get(s.planTeardown()).Destroy[0].Do(t.Context()), "terraform apply")
	must.NoError(t, os.Remove(s.run.Dir.Path("busy")))
	must.NoError(t, os.RemoveAll(s.run.Dir.Path(clusterdir.OutDir))) // Another computer goes on.
	teardown := must.Get(s.planTeardown())
	must.NoError(t, teardown.Destroy[0].Do(t.Context()))
	want := "[{{The key: " + key + " []} true} {{Your own resources in Terraform's state: terraform_data.own []} true} " +
		"{{The resources on which these depend in Terraform's state: module.vault.terraform_data.address []} true} {{The store []} true}"
	if left := fmt.Sprint(must.Get(teardown.Left(t.Context()))); !strings.HasPrefix(left, want) || s.machines() != "" {
		t.Errorf("the machines %q are left, and %s", s.machines(), left)
	}

	expectError(t, s.do(), "was destroyed")
	s.run.Options.Restore = "archive"
	must.NoError(t, s.do())
	requireVariables(t, s, `"bootstrap":false`, `"restore":true`)
	if keyOf() != key {
		t.Error("the restore has got another key")
	}
}
