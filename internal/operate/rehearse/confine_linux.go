package rehearse

import (
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/vault/variables"
)

// confine keeps a server from outliving this process and from dumping core, because its memory contains keys.
func confine(cmd *exec.Cmd) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, Setpgid: true}
	return unix.Setrlimit(unix.RLIMIT_CORE, &unix.Rlimit{})
}

// killPlugins ends the process group of a server that has ended, because a plugin outlives a server that was killed. An isolated
// server has no group, and its plugins end with its namespace.
func killPlugins(cmd *exec.Cmd) {
	if cmd.SysProcAttr.Setpgid {
		_ = unix.Kill(-cmd.Process.Pid, unix.SIGKILL) // Most servers have no plugin.
	}
}

// removeAtEnd waits for the end of its input. The second removal is for what a dying server has still written.
const removeAtEnd = `read -r nothing; rm -rf -- "$1"; sleep 1; rm -rf -- "$1"`

// removeIfKilled removes a folder if this process ends before it has called cancel, whatever the signal.
func removeIfKilled(folder string) (cancel func()) {
	cmd := exec.Command("/bin/sh", "-c", removeAtEnd, "strongroom-cleanup", folder)
	cmd.Env = variables.WithoutVault(os.Environ())
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // The terminal's signals do not reach it.
	_, err := cmd.StdinPipe()
	if err != nil || cmd.Start() != nil {
		return func() {} // A container without a shell must still test its backups.
	}
	return func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}
}

// hangUpWithCaller ends a user's command with its context or with this process. An interactive shell ignores SIGTERM.
func hangUpWithCaller(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGHUP}
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGHUP) }
}
