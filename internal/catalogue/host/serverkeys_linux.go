package host

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/catalogue/host/keysearch"
)

// ServerKeys implements Host.
func (l *LiveHost) ServerKeys(ctx context.Context, scope keysearch.Scope) (keysearch.Result, error) {
	return keysearch.Run(ctx, searchedFiles{l.root}, scope), nil
}

// searchedFiles implements keysearch.Files.
type searchedFiles struct{ root root }

func (f searchedFiles) Describe(p string) (fs.FileMode, int64, error) {
	info, err := f.root.Lstat(p)
	return info.Mode, info.Size, err
}

func (f searchedFiles) Names(p string, most int) ([]string, error) {
	dir, err := f.open(p, unix.O_DIRECTORY)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	names, err := dir.Readdirnames(most)
	if errors.Is(err, io.EOF) {
		return nil, nil
	}
	return names, err
}

func (f searchedFiles) Open(p string) (io.ReadCloser, error) {
	searched.Add(1)
	file, err := f.open(p, unix.O_NONBLOCK|unix.O_NOCTTY)
	if err != nil {
		return nil, err
	}
	if info, err := file.Stat(); err != nil || !info.Mode().IsRegular() {
		file.Close()
		return nil, errors.New("the file was replaced during the search")
	}
	return file, nil
}

// open keeps the time of the last access where it may, because old temporary files are deleted by that time.
func (f searchedFiles) open(p string, flags uint64) (*os.File, error) {
	flags |= unix.O_RDONLY | unix.O_NOFOLLOW
	fd, err := f.root.open("open", p, flags|unix.O_NOATIME)
	if errors.Is(err, unix.EPERM) {
		fd, err = f.root.open("open", p, flags)
	}
	if err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(fd), p), nil
}
