//go:build !unix

package snapshot

import "io/fs"

func ownerOf(fs.FileInfo) (uid, gid int) { return -1, -1 }
