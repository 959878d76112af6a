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
