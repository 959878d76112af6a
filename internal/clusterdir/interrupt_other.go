//go:build !linux

package clusterdir

import "os/exec"

// interruptOnce relies on the terminal's Ctrl-C, because Terraform loses its state at a second interrupt.
func interruptOnce(process *exec.Cmd) {
	process.Cancel = func() error { return nil }
}
