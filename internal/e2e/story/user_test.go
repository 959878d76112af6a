//go:build bake

package story

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/plugin/plugintest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

const (
	stateDir       = "lab.state"
	containersFile = "container.hcl"
)

// user follows the start page in a shell, with the real Packer and server.
type user struct {
	t           testing.TB
	home        string
	environment []string
	wrapper     []string // starts the shell
}

func install(t testing.TB, home string) *user {
	w := plugintest.New(t)
	bin := filepath.Join(home, "bin")
	must.NoError(t, os.Mkdir(bin, 0o755))
	must.NoError(t, os.Symlink(w.Packer, bin+"/packer"))
	for name, program := range map[string]string{"imagebuild": w.Plugin, "hostcheck": w.Hostcheck, "vault": servertest.Program(t)} {
		must.NoError(t, exec.Command("cp", program, filepath.Join(bin, name)).Run())
	}
	return &user{t: t, home: home,
		environment: []string{"HOME=" + home, "PATH=" + bin + ":/usr/bin:/bin", "STRONGROOM_CACHE=" + must.Get(image.UserCache())}}
}

// types runs a script, which must succeed and print some texts.
func (u *user) types(script string, texts ...string) string {
	u.t.Helper()
	output, err := u.run(script)
	must.NoError(u.t, err)
	u.requireTexts(output, texts)
	return output
}

func (u *user) run(script string) (string, error) {
	u.t.Helper()
	return u.runWith(nil, script)
}

func (u *user) runWith(input io.Reader, script string) (string, error) {
	u.t.Helper()
	shell := u.shell(script)
	shell.Stdin = input
	began := time.Now()
	output, err := shell.CombinedOutput()
	u.t.Logf("$ %s\n%s(%s)", script, output, time.Since(began).Round(time.Second))
	return string(output), err
}

func (u *user) shell(script string) *exec.Cmd {
	argv := slices.Concat(u.wrapper, []string{"sh", "-ec", script})
	shell := exec.Command(argv[0], argv[1:]...)
	shell.Dir = u.home
	shell.Env = u.environment
	shell.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // No question goes to the terminal of the test.
	return shell
}

func (u *user) requireTexts(output string, texts []string) {
	u.t.Helper()
	for _, text := range texts {
		if !strings.Contains(output, text) {
			u.t.Fatalf("the command has not printed %q", text)
		}
	}
}

func (u *user) read(name string) string {
	return string(must.Get(os.ReadFile(filepath.Join(u.home, name))))
}

// emptyDisk returns a file system of its own, because containers report it if their host's disk is nearly full.
// Its path has characters that shells and the options of mount treat specially.
func emptyDisk(t testing.TB) string {
	nstest.NeedRoot(t)
	dir := must.Get(os.MkdirTemp("", "lab, with space"))
	must.NoError(t, syscall.Mount("none", dir, "tmpfs", syscall.MS_NOSUID|syscall.MS_NODEV, "size=16g,mode=700"))
	t.Cleanup(func() {
		must.NoError(t, syscall.Unmount(dir, syscall.MNT_DETACH))
		must.NoError(t, os.Remove(dir))
	})
	return dir
}
