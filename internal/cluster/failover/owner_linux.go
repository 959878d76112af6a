package failover

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
)

// sameOwner reports whether a file or a directory belongs to the owner of another, who can write to it. One that
// cannot be examined counts: on a host that is not an immutable node, a site may have given the server more places.
func sameOwner(path, other string) bool {
	info, err := os.Stat(path)
	if err != nil {
		return errors.Is(err, fs.ErrPermission)
	}
	needed := fs.FileMode(0o200)
	if info.IsDir() {
		needed = 0o300
	}
	known, err := os.Stat(other)
	return err == nil && info.Mode()&needed == needed && info.Sys().(*syscall.Stat_t).Uid == known.Sys().(*syscall.Stat_t).Uid
}
