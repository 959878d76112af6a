package sparse

import (
	"errors"
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// Data returns the next range with data at or after an offset, and [io.EOF] if only a hole follows. Holes read as zeros. Where they are unknown, since
// neither block devices nor every file system support them, all that follows is data.
func Data(f *os.File, at int64) (start, end int64, err error) {
	fd := int(f.Fd())
	if start, err = unix.Seek(fd, at, unix.SEEK_DATA); errors.Is(err, unix.ENXIO) {
		return 0, 0, io.EOF
	} else if err != nil {
		return at, unknown, nil
	}
	if end, err = unix.Seek(fd, start, unix.SEEK_HOLE); err != nil {
		end = unknown
	}
	return start, end, nil
}
