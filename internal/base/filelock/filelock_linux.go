// Package filelock locks open files. The kernel releases a lock when its process ends, however that ends.
package filelock

import (
	"os"

	"golang.org/x/sys/unix"
)

// Try locks a file for this process alone. The error is EWOULDBLOCK if another process has it.
func Try(f *os.File) error { return unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB) }

// Release unlocks a file and closes it. Closing is not enough: a child that another goroutine is starting has a copy
// of the descriptor until its exec, and would keep the lock for that long.
func Release(f *os.File) {
	_ = unix.Flock(int(f.Fd()), unix.LOCK_UN)
	f.Close()
}
