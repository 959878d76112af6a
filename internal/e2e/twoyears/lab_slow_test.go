//go:build slow

package twoyears

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/platform/lab/hypervisor"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/vm"
	"github.com/strongroom/strongroom/internal/plugin/plugintest"
	"github.com/strongroom/strongroom/internal/testkit/clocktest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/testsuite"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

const (
	atOnceVariable = "STRONGROOM_YEARS_AT_ONCE"
	// commandTime ends a command that hangs.
	commandTime = 30 * time.Minute
)

// usualAbsences have the real servers renew their certificates for a year, and come back when everything has expired.
var usualAbsences = []string{"13-months-running", "11-years-off"}

// TestYearsInTheLab shows that the real programs behave as the model does. The other absences run only by name.
func TestYearsInTheLab(t *testing.T) {
	w := newWorkshop(t)
	testsuite.RunSeeds(t, testsuite.Seeds(t, seedsVariable, fmt.Sprint(seedWithAllServices)), atOnceVariable, func(t *testing.T, seed uint64) {
		w.newStory(t, fmt.Sprint("seed-", seed), seed).play(w.path("template"))
	})
	areNamed := strings.Contains(flag.Lookup("test.run").Value.String(), "/")
	for _, a := range absences {
		if !areNamed && !slices.Contains(usualAbsences, a.name) {
			continue
		}
		t.Run(a.name, func(t *testing.T) {
			s := w.newStory(t, a.name, 0)
			a.play(s, s.withShortLivedCAs(w.path("template")))
			s.site.(containerLab).requireServerOnTheClock(s.onDuty.computer)
		})
	}
}

// workshop is the folder with the programs, the image and the stories.
type workshop string

func (w workshop) path(name string) string { return filepath.Join(string(w), name) }

func newWorkshop(t *testing.T) workshop {
	nstest.NeedRoot(t)
	w := workshop(t.TempDir())
	w.installPrograms(t)
	w.newStory(t, "bake", 0).makeTemplate(w.path("template"))
	return w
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

func (w workshop) installPrograms(t *testing.T) {
	must.NoError(t, os.MkdirAll(w.path("bin"), 0o755))
	hosts := fmt.Appendf(must.Get(os.ReadFile("/etc/hosts")), "\n127.0.0.1 %s\n", network.HostName)
	must.NoError(t, os.WriteFile(w.path("hosts"), hosts, 0o644))
	// Bakes stay in the present, as Debian's archive does. Only they may use the cache that other tests share.
	packer := clocktest.New(t).CommandLine("env", "STRONGROOM_CACHE="+must.Get(image.UserCache()), findProgram(t, "packer"))
	for i, word := range packer {
		packer[i] = hints.Quote(word)
	}
	must.NoError(t, atomicfile.WriteFile(w.path("bin/packer"), fmt.Appendf(nil, sharedBakeScript, strings.Join(packer, " ")), 0o755))
	for _, name := range []string{"imagebuild", "hostcheck", "vault"} {
		clocktest.Copy(t, findProgram(t, name), w.path("bin/"+name))
	}
}

func findProgram(t *testing.T, name string) string {
	switch packer := os.Getenv("STRONGROOM_PACKER"); {
	case name == "vault":
		return servertest.Program(t)
	case name == "packer" && packer != "":
		return packer
	case name == "packer":
		return plugintest.Tool(t, name)
	}
	return tooltest.Program(t, name)
}

// containerLab is a [site] with the real programs, image and servers.
type containerLab struct {
	t        *testing.T
	workshop workshop
	machines hypervisor.Lab
	clock    *clocktest.Clock

	hasBucket bool
}

func (w workshop) newStory(t *testing.T, name string, seed uint64) *story {
	dir := w.path(name)
	l := containerLab{t, w, hypervisor.Lab(filepath.Join(dir, "lab.state")), clocktest.New(t), hasBucket(seed)}
	t.Cleanup(func() { must.NoError(t, l.machines.Stop(context.Background())) })
	s := newStory(t, l, newBucket(t, seed), dir, seed)
	s.holdersStandBy = true
	return s
}

func (l containerLab) another(dir string) site {
	l.machines = hypervisor.Lab(filepath.Join(dir, "lab.state"))
	l.t.Cleanup(func() { must.NoError(l.t, l.machines.Stop(context.Background())) })
	return l
}

func (l containerLab) command(ctx context.Context, c *computer, program string, arguments ...string) *exec.Cmd {
	withHosts := []string{"sh", "-c", `mount --bind "$0" /etc/hosts && exec "$@"`, l.workshop.path("hosts"), program}
	line := l.clock.CommandLine(nstest.CommandLine(nstest.Mount, append(withHosts, arguments...)...)...)
	command := exec.CommandContext(ctx, line[0], line[1:]...)
	command.Dir = c.home
	command.Env = []string{"HOME=" + c.home, "PATH=" + l.workshop.path("bin") + ":/usr/bin:/bin", "STRONGROOM_CACHE=" + l.workshop.path("cache")}
	command.Cancel = func() error { return command.Process.Signal(os.Interrupt) }
	command.WaitDelay = 3 * time.Minute
	return command
}

func (l containerLab) imagebuild(ctx context.Context, c *computer, arguments []string, stdout, stderr io.Writer) int {
	switch arguments[0] {
	case "up":
		arguments = append(arguments, "--yes", "--timeout", "5m")
	case "unseal", "rekey", "generate-root", "shares", "certificate":
		arguments = append(arguments, "--yes")
	case "destroy":
		arguments = append(arguments, "--yes", "--cluster", "prod")
	case "snapshot":
		if arguments[1] == "take" {
			arguments = append(arguments, "--yes")
		}
	case "node":
		if arguments[1] == "restart" { // It waits for the holders, whom the story asks only afterwards.
			arguments = append(arguments, "--yes", "--timeout", "30s")
		}
		if arguments[1] == "reload" {
			arguments = append(arguments, "--yes", "--allow-unencrypted")
		}
	}
	ctx, cancel := context.WithTimeout(ctx, commandTime)
	defer cancel()
	command := l.command(ctx, c, l.workshop.path("bin/imagebuild"), arguments...)
	command.Stdout = stdout
	command.Stderr = stderr
	if err := command.Start(); ctx.Err() == nil {
		must.NoError(l.t, err)
	}
	_ = command.Wait() // The status says what has happened.
	return command.ProcessState.ExitCode()
}

func (l containerLab) prepare(c *computer, flags []string) {
	arguments := append([]string{"init", "prod", "--server", servertest.Product().ID, "--server-binary", l.workshop.path("bin/vault")}, flags...)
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

func (l containerLab) writeSecrets(c *computer, value string, names ...string) error {
	const script = `put() { vault write "secret/$name" value=@value.txt; }
for name in %s; do put || { vault secrets enable -path=secret kv; put; }; done`
	c.write("value.txt", value)
	_, err := l.loggedIn(c, fmt.Sprintf(script, strings.Join(names, " ")))
	return err
}

func (l containerLab) readSecret(c *computer, name string) (string, error) {
	return l.loggedIn(c, "vault read -field=value secret/"+name)
}
