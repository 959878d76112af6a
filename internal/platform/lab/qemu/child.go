package qemu

import (
	"os/exec"
	"runtime"
	"syscall"
)

// StartChild starts a process that the kernel kills when this one ends, in whatever way (PR_SET_PDEATHSIG). It calls exited with the result
// of cmd.Wait.
//
// The kernel sends the signal when the thread that started the process ends, not the whole process. So a goroutine keeps that thread locked
// until the child has exited.
func StartChild(cmd *exec.Cmd, exited func(error)) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	started := make(chan error, 1)
	go func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		err := cmd.Start()
		started <- err
		if err == nil {
			exited(cmd.Wait())
		}
	}()
	return <-started
}
