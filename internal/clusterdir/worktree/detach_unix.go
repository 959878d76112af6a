//go:build unix

package worktree

import (
	"os/exec"
	"syscall"
)

// detach takes the terminal from git, on which SSH would ask for a passphrase, and ends SSH together with git.
func detach(process *exec.Cmd) {
	process.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	process.Cancel = func() error { return syscall.Kill(-process.Process.Pid, syscall.SIGKILL) }
}
