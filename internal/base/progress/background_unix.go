//go:build unix

package progress

import (
	"os"

	"golang.org/x/sys/unix"
)

// inBackground reports whether another job, such as the shell, is using the terminal.
func inBackground(terminal *os.File) bool {
	own, _ := unix.Getpgid(0) // It cannot fail for the calling process.
	foreground, err := unix.IoctlGetInt(int(terminal.Fd()), unix.TIOCGPGRP)
	return err != nil || foreground != own
}
