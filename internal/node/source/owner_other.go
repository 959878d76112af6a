//go:build !linux

package source

import (
	"io/fs"
	"math"
)

// ownerOf returns a user that nobody is: nodes run Linux.
func ownerOf(fs.FileInfo) uint32 { return math.MaxUint32 }
