package host

import (
	"errors"
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// Secrets implements Host. Memory stays small whatever the file's size.
func (r root) Secrets(path string) (FileSecrets, error) {
	info, err := r.Stat(path)
	if err != nil {
		return FileSecrets{}, err
	}
	if !info.Mode.IsRegular() { // opening a device can act on it
		return FileSecrets{}, &os.PathError{Op: "read", Path: path, Err: errors.New("not a regular file")}
	}
	if info.Size > MaxScan {
		return FileSecrets{}, &os.PathError{Op: "read", Path: path, Err: ErrTooLarge}
	}
	fd, err := r.open("open", path, unix.O_RDONLY|unix.O_NONBLOCK|unix.O_NOCTTY)
	if err != nil {
		return FileSecrets{}, err
	}
	defer unix.Close(fd)
	searched.Add(1)
	found, err := FindSecrets(io.NewSectionReader(readerAt(fd), 0, 1<<62))
	if err != nil {
		return FileSecrets{}, &os.PathError{Op: "read", Path: path, Err: err}
	}
	return found, nil
}
