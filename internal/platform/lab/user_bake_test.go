//go:build bake || slow

package lab

import (
	"fmt"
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
	login     = `variables=$(imagebuild login try); eval "$variables"; `
	up        = "imagebuild up try --yes"
	upToDate  = "imagebuild up try --dry-run"
	getSecret = login + "vault kv get -field=password secret/first"
)

// user follows the start page in a shell, with the real Packer and server.
type user struct {
	t           testing.TB
	home        string
	environment []string
	wrapper     []string // starts the shell
}

// newUser installs the programs, and writes the directory try.
func newUser(t testing.TB, home, flags string) *user {
	u := install(t, home)
	u.writeDirectory(flags)
	return u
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

func (u *user) writeDirectory(flags string) {
	u.types("imagebuild init try --server-binary bin/vault --server "+servertest.Product().ID+" "+flags, "imagebuild up try")
	u.removeAtEnd("try")
}

// removeAtEnd removes the lab of a directory, and first shows its logs if the test has failed.
func (u *user) removeAtEnd(dir string) {
	u.t.Cleanup(func() {
		if u.t.Failed() {
			u.types(fmt.Sprintf("tail -n 60 %[1]s/lab.state/lab.log %[1]s/lab.state/*/console.log || true", dir))
		}
		u.types(fmt.Sprintf("imagebuild lab remove %[1]s --yes; test ! -e %[1]s/lab.state", dir))
	})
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

func (u *user) start() {
	u.types(up, "Test its restore")
	u.types(login + "vault secrets enable -path=secret kv-v2")
	u.types(upToDate)
	u.types(login + "vault kv put secret/first password=example")
	u.types("if grep -aF FAILED try/lab.state/*/console.log; then false; fi")
}

func (u *user) upgrade() {
	u.types(`sed -i '/parameters = {/a certificate_days = "7"' try/image/image.pkr.hcl; `+up, "in place, and reboot")
	u.types(getSecret, "example")
}

func (u *user) backUpAndRemove() {
	u.types(login + "imagebuild snapshot take --yes; imagebuild snapshot fetch try")
	u.types("imagebuild lab remove try --yes")
}

func (u *user) restore() {
	u.types(up+" --restore try/backups", "Restore")
	u.types(getSecret, "example")
	u.types(upToDate)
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
