package host

import "sync/atomic"

var hashed atomic.Int64

// BytesHashed returns how much this process has read for the digests of files. It grows for as long as a digest makes
// progress, which tells a slow machine from a read that hangs.
func BytesHashed() int64 { return hashed.Load() }

// Executable is the program that a process runs.
type Executable struct {
	Path    string `json:"path"`    // at the start of the process
	Deleted bool   `json:"deleted"` // no file of this name leads to it any more
	OnDisk  bool   `json:"on_disk"` // the host's file at Path is this very file: the same inode of the same device
}

// Executable answers ErrNotRunning.
func (NotRunning) Executable(int) (Executable, error) { return Executable{}, ErrNotRunning }

// ExecutableDigest answers ErrNotRunning.
func (NotRunning) ExecutableDigest(int) (string, error) { return "", ErrNotRunning }
