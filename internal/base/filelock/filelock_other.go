//go:build !linux

package filelock

import (
	"errors"
	"os"
)

// Try fails: only bakes and nodes lock files, and both need Linux.
func Try(*os.File) error { return errors.ErrUnsupported }

// Release closes a file.
func Release(f *os.File) { f.Close() }
