package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// Recipes that people copy: YAML, on templates that are there, without privileges, and with the caches kept.
func TestRecipesForCI(t *testing.T) {
	recipes, err := filepath.Glob("../../docs/ci/*.yml")
	if err != nil || len(recipes) != 3 {
		t.Fatalf("recipes %q (%v)", recipes, err)
	}
	workflows, err := filepath.Glob("../../.github/workflows/*.yml")
	if err != nil || len(workflows) == 0 {
		t.Fatalf("workflows %q (%v)", workflows, err)
	}
	for _, name := range append(recipes, workflows...) {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		var document map[string]any
		if err := yaml.Unmarshal(text, &document); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if strings.HasPrefix(name, "../../.github") || name == upWorkflow {
			continue
		}
		for _, want := range []string{"packer build", "imagebuild verify", "skip_bake=true", "--sparse", "cache", "seccomp=unconfined", "systempaths=unconfined", "docs/ci/Containerfile"} {
			if !strings.Contains(string(text), want) {
				t.Errorf("%s: no %q", name, want)
			}
		}
		if strings.Contains(string(text), "--privileged") {
			t.Errorf("%s: a privileged container", name)
		}
		variables := regexp.MustCompile(`TEMPLATE: (\S+)\n +IMAGE: (\S+)`).FindSubmatch(text)
		if variables == nil {
			t.Fatalf("%s names no template and image", name)
		}
		template := must.Get(os.ReadFile(filepath.Join("../..", string(variables[1]))))
		if output := fmt.Sprintf("output_directory = %q", variables[2]); !strings.Contains(string(template), output) {
			t.Errorf("%s: its template lacks %s", name, output)
		}
	}
}

const upWorkflow = "../../docs/ci/github-up.yml"

func TestWorkflowForUpPassesOnEachExitStatus(t *testing.T) {
	var workflow struct {
		Jobs map[string]struct{ Steps []struct{ Run string } }
	}
	must.NoError(t, yaml.Unmarshal(must.Get(os.ReadFile(upWorkflow)), &workflow))
	script := workflow.Jobs["plan"].Steps[1].Run
	for status, want := range map[int]string{
		exitOK: "nothing to do", exitFailure: "has failed", exitHasSteps: "imagebuild up prod --update", exitWaitsForPeople: "waits for people",
	} {
		summary := filepath.Join(t.TempDir(), "summary")
		shell := exec.Command("bash", "-ec", fmt.Sprintf("imagebuild() { echo \"$@\"; return %d; }\n%s", status, script))
		shell.Env = []string{"DIRECTORY=prod", "IDENTITY=ci.key", "FLAG=--update", "GITHUB_STEP_SUMMARY=" + summary}
		printed, err := shell.CombinedOutput()
		if shell.ProcessState.ExitCode() != status || !strings.Contains(string(printed), want) {
			t.Errorf("after the status %d, the step ends with %v and prints %q", status, err, printed)
		}
		command, flags, err := newRootCommand().Find(strings.Fields(string(must.Get(os.ReadFile(summary)))))
		must.NoError(t, err)
		must.NoError(t, command.ParseFlags(flags))
		if !commandline.DryRun(command) {
			t.Error("the workflow would change the cluster")
		}
	}
}
