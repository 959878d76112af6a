package host

import (
	"errors"
	"io/fs"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// Metadata implements Host.
func (r root) Metadata(p string) (Metadata, error) {
	fd, err := r.open("stat", p, unix.O_PATH)
	if err != nil {
		return Metadata{}, err
	}
	defer unix.Close(fd)
	var file unix.Statx_t
	var system unix.Statfs_t
	err = unix.Statx(fd, "", unix.AT_EMPTY_PATH, unix.STATX_BASIC_STATS|unix.STATX_BTIME, &file)
	if err = errors.Join(err, unix.Fstatfs(fd, &system)); err != nil {
		return Metadata{}, &fs.PathError{Op: "stat", Path: p, Err: err}
	}
	out := Metadata{Written: timeOf(file.Mtime), ReadOnly: system.Flags&unix.ST_RDONLY != 0}
	if changed := timeOf(file.Ctime); out.Written.After(changed) { // It came from a machine whose clock is ahead.
		out.Written = changed
	}
	if born := timeOf(file.Btime); file.Mask&unix.STATX_BTIME != 0 && born.After(out.Written) {
		out.Written = born
	}
	if out.ACL, err = readACL(fd, file.Gid); err != nil {
		return Metadata{}, &fs.PathError{Op: "read the access control list of", Path: p, Err: err}
	}
	return out, nil
}

func timeOf(t unix.StatxTimestamp) time.Time { return time.Unix(t.Sec, int64(t.Nsec)).UTC() }

// readACL goes through /proc, because the descriptor of a path has no attributes, and opening the file itself would
// require the right to read it.
func readACL(fd int, gid uint32) ([]ACLEntry, error) {
	const attribute = "system.posix_acl_access"
	link := "/proc/self/fd/" + strconv.Itoa(fd)
	size, err := unix.Getxattr(link, attribute, nil)
	if errors.Is(err, unix.ENODATA) || errors.Is(err, unix.EOPNOTSUPP) {
		return nil, nil
	}
	if errors.Is(err, unix.ENOENT) { // which must not read as "the file does not exist"
		return nil, errors.New("/proc is not mounted")
	}
	if err != nil {
		return nil, err
	}
	value := make([]byte, size)
	if size, err = unix.Getxattr(link, attribute, value); err != nil {
		return nil, err
	}
	return parseACL(value[:size], gid)
}
