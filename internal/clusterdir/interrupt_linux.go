package clusterdir

import (
	"os"
	"os/exec"
	"syscall"
)

// interruptOnce keeps the terminal's Ctrl-C from a program, because Terraform loses its state at a second interrupt. The
// program is also interrupted if this process is killed, so that it does not go on beside the next run.
func interruptOnce(process *exec.Cmd) {
	process.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGTERM}
	process.Cancel = func() error { return process.Process.Signal(os.Interrupt) }
}
