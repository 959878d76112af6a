package worktree

import (
	"os/exec"
	"syscall"

	"golang.org/x/sys/windows"
)

// detach takes the console from git, on which SSH would ask for a passphrase.
func detach(process *exec.Cmd) {
	process.SysProcAttr = &syscall.SysProcAttr{CreationFlags: windows.CREATE_NO_WINDOW}
}
