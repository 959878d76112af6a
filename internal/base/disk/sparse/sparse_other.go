//go:build !linux

package sparse

import "os"

// Data returns all that follows: Windows has no SEEK_DATA, and that of macOS is not documented to find data at the offset itself.
func Data(_ *os.File, at int64) (start, end int64, err error) { return at, unknown, nil }
