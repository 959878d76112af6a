//go:build slow

package twoyears

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/platform/lab/hypervisor"
	"github.com/strongroom/strongroom/internal/platform/vm"
	"github.com/strongroom/strongroom/internal/plugin/plugintest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/testsuite"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

const (
	// programsVariable names a folder with the imagebuild and the hostcheck of another commit.
	programsVariable = "STRONGROOM_YEARS_PROGRAMS"
	// dirVariable names a folder that keeps the image and the stories. A later run skips the seeds that have passed there.
	dirVariable    = "STRONGROOM_YEARS_DIR"
	atOnceVariable = "STRONGROOM_YEARS_AT_ONCE"

	// commandTime ends a command that hangs.
	commandTime = 30 * time.Minute
)

func TestTwoYearsInTheLab(t *testing.T) {
	nstest.NeedRoot(t)
	dir := cmp.Or(os.Getenv(dirVariable), t.TempDir())
	programs := installPrograms(t, dir)
	template := filepath.Join(dir, "template")
	if _, err := os.Stat(template); err != nil {
		newLabStory(t, programs, filepath.Join(dir, "bake"), 0).makeTemplate(template)
	}
	testsuite.RunSeeds(t, testsuite.Seeds(t, seedsVariable, "1-20"), atOnceVariable, func(t *testing.T, seed uint64) {
		own := filepath.Join(dir, fmt.Sprint("seed-", seed))
		if _, err := os.Stat(own + ".passed"); err == nil {
			t.Log("The seed has passed in an earlier run.")
			return
		}
		s := newLabStory(t, programs, own, seed)
		s.play(template)
		if !t.Failed() {
			must.NoError(t, os.WriteFile(own+".passed", []byte(strings.Join(s.outline, "\n")+"\n"), 0o644))
		}
	})
}

// sharedBakeScript is Packer, except that it copies the template's image instead of baking it again on each fresh clone.
// The tests of the package bake show that another clone reproduces an image.
const sharedBakeScript = `#!/bin/sh -e
first=$(dirname "$0")/../template/prod
for argument; do
	case $1:$argument in build:image_version=*)
		grep -qsF "\"${argument#*=}\"" "$first/out/image/manifest.json" || break
		cmp -s keys/signing.pub "$first/keys/signing.pub" || break
		test -e keys/signing.key.age || break
		rm -rf out/image
		exec cp -a "$first/out/image" out/image
	esac
done
exec %s "$@"
`

// installPrograms keeps those of an earlier run, because its image contains their hostcheck.
func installPrograms(t *testing.T, dir string) string {
	bin := filepath.Join(dir, "bin")
	must.NoError(t, os.MkdirAll(bin, 0o755))
	script := fmt.Appendf(nil, sharedBakeScript, hints.Quote(findProgram(t, "packer")))
	must.NoError(t, atomicfile.WriteFile(filepath.Join(bin, "packer"), script, 0o755))
	for _, name := range []string{"imagebuild", "hostcheck", "vault"} {
		target := filepath.Join(bin, name)
		if _, err := os.Stat(target); err != nil {
			must.NoError(t, exec.Command("cp", findProgram(t, name), target).Run())
		}
	}
	return bin
}

func findProgram(t *testing.T, name string) string {
	switch packer := os.Getenv("STRONGROOM_PACKER"); {
	case name == "vault":
		return servertest.Program(t)
	case name == "packer" && packer != "":
		return packer
	case name == "packer":
		return plugintest.Tool(t, name)
	case os.Getenv(programsVariable) != "":
		return filepath.Join(os.Getenv(programsVariable), name)
	}
	return tooltest.Program(t, name)
}

// containerLab is a [site] with the real programs, image and servers.
type containerLab struct {
	t        *testing.T
	programs string
	machines hypervisor.Lab
}

// newLabStory leaves the files of a story that fails.
func newLabStory(t *testing.T, programs, dir string, seed uint64) *story {
	l := containerLab{t, programs, hypervisor.Lab(filepath.Join(dir, "lab.state"))}
	must.NoError(t, l.machines.Stop(t.Context())) // An earlier run may have been killed.
	must.NoError(t, os.RemoveAll(dir))
	t.Cleanup(func() {
		must.NoError(t, l.machines.Stop(context.Background()))
		if !t.Failed() {
			must.NoError(t, os.RemoveAll(dir))
		}
	})
	return newStory(t, l, dir, seed)
}

func (l containerLab) command(ctx context.Context, c *computer, program string, arguments ...string) *exec.Cmd {
	command := exec.CommandContext(ctx, program, arguments...)
	command.Dir = c.home
	command.Env = []string{"HOME=" + c.home, "PATH=" + l.programs + ":/usr/bin:/bin", "STRONGROOM_CACHE=" + must.Get(image.UserCache())}
	command.Cancel = func() error { return command.Process.Signal(os.Interrupt) }
	command.WaitDelay = 3 * time.Minute
	return command
}

func (l containerLab) imagebuild(ctx context.Context, c *computer, arguments []string, stdout, stderr io.Writer) int {
	switch arguments[0] {
	case "up":
		arguments = append(arguments, "--yes", "--timeout", "5m")
	case "unseal", "rekey", "shares":
		arguments = append(arguments, "--yes")
	case "snapshot":
		if arguments[1] == "take" {
			arguments = append(arguments, "--yes")
		}
	case "node":
		if arguments[1] == "restart" { // It waits for the holders, whom the story asks only afterwards.
			arguments = append(arguments, "--yes", "--timeout", "30s")
		}
	}
	ctx, cancel := context.WithTimeout(ctx, commandTime)
	defer cancel()
	command := l.command(ctx, c, filepath.Join(l.programs, "imagebuild"), arguments...)
	command.Stdout = stdout
	command.Stderr = stderr
	must.NoError(l.t, command.Start())
	_ = command.Wait() // The status says what has happened.
	return command.ProcessState.ExitCode()
}

func (l containerLab) prepare(c *computer, flags []string) {
	arguments := append([]string{"init", "prod", "--server", servertest.Product().ID, "--server-binary", l.programs + "/vault"}, flags...)
	if l.imagebuild(l.t.Context(), c, arguments, io.Discard, l.t.Output()) != 0 {
		l.t.Fatal("init has failed")
	}
}

func (l containerLab) cutPower(m vm.Machine) {
	must.NoError(l.t, l.machines.CutPower(l.t.Context(), m.Label))
}
func (l containerLab) destroy(m vm.Machine) {
	must.NoError(l.t, l.machines.Destroy(l.t.Context(), m.Label))
}

// pass cannot move the clock, which containers share with their host.
func (containerLab) pass(int) {}

func (l containerLab) loggedIn(c *computer, script string) (string, error) {
	var stderr strings.Builder
	shell := l.command(l.t.Context(), c, "sh", "-ec", `variables=$(imagebuild login prod); eval "$variables"; `+script)
	shell.Stderr = &stderr
	output, err := shell.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", script, err, &stderr)
	}
	return string(output), nil
}

func (l containerLab) writeSecret(c *computer, s secret) error {
	_, err := l.loggedIn(c, fmt.Sprintf("put() { vault write secret/%s value=%s; }; put || { vault secrets enable -path=secret kv; put; }", s.name, s.value))
	return err
}

func (l containerLab) readSecret(c *computer, name string) (string, error) {
	return l.loggedIn(c, "vault read -field=value secret/"+name)
}
