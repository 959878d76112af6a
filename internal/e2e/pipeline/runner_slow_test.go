//go:build slow

package pipeline

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// runner is a CI server with one machine.
type runner struct {
	t          *testing.T
	engine     []string // the environment of testdata/docker
	repository string
	key        []byte // the secret SIGNING_KEY
	artifacts  string // a directory, by which a job passes files to the next
	umask      string // of the checkout and the commands
}

// shell runs a script on the runner's machine.
func (r *runner) shell(dir string, variables map[string]string, script string, arguments ...string) (string, error) {
	r.t.Helper()
	cmd := exec.CommandContext(r.t.Context(), "bash", append([]string{"-ec", "umask " + r.umask + "\n" + script, "bash"}, arguments...)...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), r.engine...)
	for name, value := range variables {
		cmd.Env = append(cmd.Env, name+"="+value)
	}
	started := time.Now()
	out, err := cmd.CombinedOutput()
	r.t.Logf("after %s: %s %q\n%s", time.Since(started).Round(time.Second), script, arguments, out)
	return string(out), err
}

func (r *runner) do(dir, script string, arguments ...string) string {
	r.t.Helper()
	out, err := r.shell(dir, nil, script, arguments...)
	must.NoError(r.t, err)
	return out
}

// checkout clones the repository for a job, as the user with an ID.
func (r *runner) checkout(uid string) string {
	r.t.Helper()
	dir := r.t.TempDir()
	r.do(dir, `git clone --quiet "$1" . && chown -R "$2:$2" .`, r.repository, uid)
	return dir
}

func readRecipe(t *testing.T, name string, recipe any) {
	t.Helper()
	must.NoError(t, yaml.Unmarshal(must.Get(os.ReadFile(filepath.Join("../../../docs/ci", name))), recipe))
}

// runNumber is that of both pipelines, so that their images have the same version.
const runNumber = "7"

var githubExpression = regexp.MustCompile(`\$\{\{ (.*?) \}\}`)

// githubMachine is what the steps find on GitHub's machine: the user 1001, whose sudo must not change this kernel.
const githubMachine = `id() { echo 1001; }; sudo() { [ "$1" = sysctl ]; }` + "\n"

// github runs a job of github.yml in a repository without variables. It returns the workspace, and the output of the last step.
func (r *runner) github(job string) (workspace, output string, err error) {
	r.t.Helper()
	var recipe struct {
		Env  map[string]string
		Jobs map[string]struct {
			Steps []struct {
				Uses, Run, If string
				With, Env     map[string]string
			}
		}
	}
	readRecipe(r.t, "github.yml", &recipe)
	values := map[string]string{
		"github.run_number": runNumber, "secrets.SIGNING_KEY": string(r.key), "vars.AWS_ROLE == ''": "true", "vars.AWS_ROLE != ''": "false",
	}
	evaluate := func(expression string) string {
		value, known := values[expression]
		if !known {
			r.t.Fatalf("github.yml: unknown expression %q", expression)
		}
		return value
	}
	for _, step := range recipe.Jobs[job].Steps {
		if step.If != "" && evaluate(step.If) == "false" {
			continue
		}
		switch action, _, _ := strings.Cut(step.Uses, "@"); action {
		case "actions/checkout":
			workspace = r.checkout("1001")
		case "actions/cache": // The first run finds none.
		case "actions/upload-artifact":
			r.do(workspace, `mkdir "$1" && cp "$2" "$1"`, filepath.Join(r.artifacts, step.With["name"]), step.With["path"])
		case "actions/download-artifact":
			r.do(workspace, `install --owner 1001 "$1"/* .`, filepath.Join(r.artifacts, step.With["name"]))
		case "":
			variables := maps.Clone(recipe.Env)
			maps.Copy(variables, step.Env)
			for name, value := range variables {
				variables[name] = githubExpression.ReplaceAllStringFunc(value, func(use string) string {
					return evaluate(githubExpression.FindStringSubmatch(use)[1])
				})
			}
			if output, err = r.shell(workspace, variables, githubMachine+step.Run); err != nil {
				return workspace, output, err
			}
		default:
			r.t.Fatalf("github.yml: unknown action %s", step.Uses)
		}
	}
	return workspace, output, nil
}

// oddName contains what shells, URLs, patterns and lists of options give a meaning.
const oddName = `release%2F1.0 a,b:c 'd' "é" [f]`

// gitlabMachine stands for the registry and for Buildah, whose command build takes the same flags as Docker's.
const gitlabMachine = `buildah() { case $1 in build) docker "$@" ;; login) cat >/dev/null ;; push) ;; *) return 1 ;; esac; }` + "\n"

// gitlab runs a job of gitlab-ci.yml on a runner that differs from GitHub's in all that must not matter. The checkout, and with it the
// cache and the output, the home and the temporary files are below an odd name and a symbolic link. It returns the workspace.
func (r *runner) gitlab(name string) (workspace, output string, err error) {
	r.t.Helper()
	var recipe struct{ Variables map[string]string }
	readRecipe(r.t, "gitlab-ci.yml", &recipe)
	var jobs map[string]yaml.Node
	readRecipe(r.t, "gitlab-ci.yml", &jobs)
	var job struct {
		Image     any
		Script    []string
		Artifacts struct{ Paths []string }
	}
	node := jobs[name]
	must.NoError(r.t, node.Decode(&job))

	const inside = "/builds/" + oddName
	variables := map[string]string{
		"CI_PIPELINE_IID": runNumber, "CI_COMMIT_SHA": "0123abc", "CI_PROJECT_DIR": inside + "/project",
		"CI_REGISTRY": "registry.example", "CI_REGISTRY_IMAGE": "registry.example/vault", "CI_REGISTRY_USER": "job", "CI_REGISTRY_PASSWORD": "token",
		"SIGNING_KEY": inside + "/key", "HOME": inside + "/home", "TMPDIR": inside + "/tmp",
		"LC_ALL": "tr_TR.UTF-8", "LANG": "tr_TR.UTF-8", "TZ": "Pacific/Kiritimati",
	}
	expand := func(text string) string { return os.Expand(text, func(name string) string { return variables[name] }) }
	for name, value := range recipe.Variables {
		variables[name] = expand(value)
	}
	script := strings.Join(job.Script, "\n")
	container, isOurs := job.Image.(string)
	if !isOurs {
		delete(variables, "HOME") // These are paths of the container.
		delete(variables, "TMPDIR")
		output, err = r.shell(r.t.TempDir(), variables, gitlabMachine+script)
		return "", output, err
	}

	builds := r.t.TempDir()
	workspace = filepath.Join(builds, oddName, "project")
	r.do(builds, `mkdir "real $1" && ln -s "real $1" "$1" && cd "$1" && mkdir home tmp && printf %s "$2" >key &&
		git clone --quiet "$3" project && cp -R "$4/." project && chown -R 1000:1000 "$5"`, oddName, string(r.key), r.repository, r.artifacts, builds)
	run := []string{"run", "--volume", builds + ":/builds", "--workdir", variables["CI_PROJECT_DIR"]}
	run = append(run, runnerSettings(r.t)...)
	for name, value := range variables {
		run = append(run, "--env", name+"="+value)
	}
	run = append(run, expand(container), "bash", "-eo", "pipefail", "-c", "umask "+r.umask+"\n"+script)
	if output, err = r.shell(builds, nil, `docker "$@"`, run...); err != nil {
		return workspace, output, err
	}
	for _, path := range job.Artifacts.Paths {
		r.do(workspace, `cp "$1" "$2"`, path, r.artifacts)
	}
	return workspace, output, nil
}

// runnerSettings returns the config.toml in the comment of gitlab-ci.yml as flags.
func runnerSettings(t *testing.T) []string {
	recipe := must.Get(os.ReadFile("../../../docs/ci/gitlab-ci.yml"))
	formats := map[string]string{"cap_drop": "--cap-drop=%s", "cap_add": "--cap-add=%s", "security_opt": "--security-opt %s"}
	var flags []string
	for _, setting := range regexp.MustCompile(`(?m)^# +(\w+) += (\[.*\])$`).FindAllSubmatch(recipe, -1) {
		var values []string
		must.NoError(t, yaml.Unmarshal(setting[2], &values))
		for _, value := range values {
			flags = append(flags, strings.Fields(fmt.Sprintf(formats[string(setting[1])], value))...)
		}
	}
	return flags
}
