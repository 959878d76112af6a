// Package harden hardens an installed machine to a baseline over a connection of the caller. It does not depend on Packer.
//
// It works in two phases, so that it does not lose its own connection. Packages, programs, files and kernel arguments are installed immediately. What the
// connection depends on, such as sshd and the build user, is removed by a unit that runs at the shutdown. Before that unit is armed, the shutdown is
// rehearsed on an overlay of the disks in memory, and hostcheck verifies the result.
package harden

import (
	"context"
	"io"
)

// Machine is the connection to the machine. Paths are absolute paths on the machine.
type Machine interface {
	// Run runs a command line in the login shell, with empty standard input. out receives standard output and standard error. The error is only for a
	// failed connection; status is the exit status.
	Run(ctx context.Context, command string, out io.Writer) (status int, err error)
	// Upload writes a file.
	Upload(ctx context.Context, path string, content []byte) error
	// UploadFile copies the local file source.
	UploadFile(ctx context.Context, path, source string) error
	// Download reads a file.
	Download(ctx context.Context, path string, w io.Writer) error
}
