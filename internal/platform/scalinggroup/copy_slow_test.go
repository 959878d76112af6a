//go:build slow

package scalinggroup

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

func TestTerraformGivesACopyNoEgress(t *testing.T) {
	const call = `module "node_config" {
  source        = "../echo"
  egress        = ["db.example.net:5432"]
  log_receivers = ["192.0.2.7"]
  strict_egress = false
}
output "got" { value = module.node_config.got }
`
	const echo = `variable "egress" {}
variable "log_receivers" {}
variable "strict_egress" {}
output "got" { value = jsonencode([var.egress, var.log_receivers, var.strict_egress]) }
`
	dir := clusterdir.Directory(t.TempDir())
	must.NoError(t, dir.BecomeCopy())
	files := overrideFiles(dir, "cloud")
	files["cloud/main.tf"] = []byte(call)
	files["echo/main.tf"] = []byte(echo)
	for name, content := range files {
		must.NoError(t, writeFile(dir, name, content))
	}
	var printed []byte
	for _, arguments := range []string{"init", "apply -auto-approve", "output -raw got"} {
		command := exec.Command(tooltest.Path(t, "terraform"), strings.Fields(arguments)...)
		command.Dir = dir.Path("cloud")
		command.Env = append(os.Environ(), "CHECKPOINT_DISABLE=1")
		printed = must.Get(command.Output())
	}
	if string(printed) != "[[],[],true]" {
		t.Errorf("the module node-config gets %s", printed)
	}
}

func TestCopyIsRefusedTheOriginalsReceivers(t *testing.T) {
	sample := must.Get(filepath.Glob("../*/sample.tfvars"))[0]
	becomeCopy := func(s *scene) { must.NoError(t, s.run.Dir.BecomeCopy()) }
	must.Get(checkFirstStart(t, sample, `log_receivers = ["192.0.2.7"]`, becomeCopy))
	_, err := checkFirstStart(t, sample, `extra_config = "telemetry { otlp_endpoint = \"https://otlp.example.net:4318\" }"`, becomeCopy)
	expectError(t, err, "reach otlp.example.net")
}
