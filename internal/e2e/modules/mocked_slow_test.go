//go:build slow

package modules_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
	"github.com/strongroom/strongroom/internal/testkit/terraform"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// mockedCloud is a cloud under `terraform test`. Its real provider validates each resource, and Terraform invents
// the values that the cloud would return.
type mockedCloud struct {
	name, provider string
	adapt          func(*terraform.Workspace) // runs before Init
}

// workspace returns the cloud's directory in modules or examples, or nil in the run of the test that only starts the
// isolated run.
func (c mockedCloud) workspace(t *testing.T, program terraform.Program, top string) *terraform.Workspace {
	if !nstest.IsInside() {
		// The inner run has no network from which to install the tools.
		for _, tool := range []string{string(program), "terraform-provider-" + c.provider, "terraform-provider-time"} {
			tooltest.Path(t, tool)
		}
		t.Parallel()
	}
	if !nstest.Inside(t) {
		return nil
	}
	return terraform.New(t, program, filepath.Join(top, c.name), c.provider, "time")
}

// testModule runs the module's tests, and validates the example. It returns the plans that start nodes, after checking
// their node.hcl.
func (c mockedCloud) testModule(t *testing.T, program terraform.Program) map[string]testPlan {
	w := c.workspace(t, program, "modules")
	if w == nil {
		return nil
	}
	c.adapt(w)
	if program == terraform.OpenTofu { // it lacks the setting, and always behaves this way
		edit(w, "tests/plan.tftest.hcl", "override_during", "#")
	}
	w.Init()
	plans, failures := runTests(w)
	if failures != "" {
		t.Fatal(failures)
	}
	for name, plan := range plans {
		if strings.HasSuffix(name, "_refused") {
			delete(plans, name)
		} else {
			checkNodeConfig(t, plan.Outputs["node_config"].After.(string))
		}
	}
	if len(plans) < 4 {
		t.Errorf("only %d of the module's modes have a plan", len(plans))
	}

	w.Dir = filepath.Join(w.Dir, "..", "..", "examples", c.name)
	w.Init()
	if out := w.Run("validate"); strings.Contains(out, "Warning") {
		t.Error(out)
	}
	return plans
}

// example returns the example with the variables of its README, and a test file of the runs and the module's mocks.
func (c mockedCloud) example(t *testing.T, runs string) *terraform.Workspace {
	w := c.workspace(t, terraform.Terraform, "examples")
	if w == nil {
		return nil
	}
	w.UseReadme()
	mocks, _, _ := strings.Cut(read(w, "../../modules/"+c.name+"/tests/plan.tftest.hcl"), "\nvariables {")
	w.Write("cluster.tftest.hcl", mocks+runs)
	return w
}

func read(w *terraform.Workspace, name string) string {
	return string(must.Get(os.ReadFile(filepath.Join(w.Dir, name))))
}

// edit replaces texts in a file of a workspace. The arguments are pairs of an old and a new text.
func edit(w *terraform.Workspace, name string, pairs ...string) {
	w.Write(name, strings.NewReplacer(pairs...).Replace(read(w, name)))
}

// script returns one of the example's outputs, and checks the node.hcl that the variables of its README yield.
func (c mockedCloud) script(t *testing.T, output string) string {
	w := c.example(t, `run "new" { command = plan }`)
	if w == nil {
		return ""
	}
	c.adapt(w)
	w.Init()
	plans, failures := runTests(w)
	if failures != "" {
		t.Fatal(failures)
	}
	checkNodeConfig(t, plans["new"].Outputs["node_config"].After.(string))
	return plans["new"].Outputs[output].After.(string)
}

// runScript runs a script as a rollout does, with a shell function in place of the cloud's program. It returns the
// lines of its output, or "failed".
func runScript(t *testing.T, script, program, function string) string {
	cmd := exec.CommandContext(t.Context(), "sh", "-c", fmt.Sprintf("%s() {\n%s\n}\n%s", program, function, script))
	cmd.Env = []string{"STRONGROOM_NODE_ID=4711-0815-0a1b2c3d", "STRONGROOM_SIZE=4"}
	out, err := cmd.Output()
	if err != nil {
		return "failed"
	}
	return strings.ReplaceAll(strings.TrimSpace(string(out)), "\n", ", ")
}

type testPlan struct {
	Outputs   map[string]struct{ After any } `json:"output_changes"`
	Resources []resource                     `json:"resource_changes"`
}

type resource struct {
	Address string
	Change  change
}

type change struct {
	Actions       []string
	Before, After map[string]any
}

// runTests runs `terraform test`. It returns the plan of each run that has one, and the errors.
func runTests(w *terraform.Workspace) (plans map[string]testPlan, failures string) {
	out, failed := w.Try("test", "-json", "-verbose")
	plans = map[string]testPlan{}
	for line := range strings.Lines(out) {
		var message struct {
			Run        string    `json:"@testrun"`
			Plan       *testPlan `json:"test_plan"`
			Diagnostic struct{ Severity, Summary, Detail string }
		}
		if err := json.Unmarshal([]byte(line), &message); err != nil {
			return nil, hints.Render(err)
		}
		if message.Plan != nil {
			plans[message.Run] = *message.Plan
		}
		if d := message.Diagnostic; d.Severity == "error" {
			failures += fmt.Sprintf("%s: %s: %s\n", message.Run, d.Summary, d.Detail)
		}
	}
	if failed == nil {
		return plans, "" // the runs have expected these errors
	}
	return plans, cmp.Or(failures, fmt.Sprintf("%.2000v", failed))
}

// keepEgress is the upgrade step with which the move from the released example keeps node.hcl.
const keepEgress = "\nstrict_egress = false\n"

// copyReleased copies a cloud's released example to the directory "released" beside the workspace's example. Both get
// the variables of the README that the released one knows.
func copyReleased(t *testing.T, w *terraform.Workspace, cloud string) {
	if err := os.CopyFS(filepath.Join(w.Dir, "..", "released"), os.DirFS("testdata/f9090bda/"+cloud)); err != nil {
		t.Fatal(err)
	}
	edit(w, "terraform.tfvars", "select_identity", "#")
	w.Write("../released/terraform.tfvars", read(w, "terraform.tfvars"))
	w.Write("terraform.tfvars", read(w, "terraform.tfvars")+keepEgress)
}
