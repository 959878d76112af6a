package host

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"sync"

	"golang.org/x/sys/unix"
)

// Digests caches the digests of files, so that an agent which checks every ten seconds reads a large program once. The key is
// what changes whenever the content does: device, inode, size, mtime and ctime. The zero value is ready for use.
type Digests struct {
	mu    sync.Mutex
	known map[fileIdentity]*memo[string]
}

type fileIdentity struct {
	device, inode  uint64
	size           int64
	changed, inner unix.Timespec // mtime, ctime
}

func (d *Digests) of(fd int) (string, error) {
	var st unix.Stat_t
	if err := unix.Fstat(fd, &st); err != nil {
		return "", err
	}
	if st.Mode&unix.S_IFMT != unix.S_IFREG {
		return "", errors.New("not a regular file")
	}
	id := fileIdentity{uint64(st.Dev), st.Ino, st.Size, st.Mtim, st.Ctim}
	d.mu.Lock()
	m, ok := d.known[id]
	if !ok {
		if d.known == nil || len(d.known) >= 512 { // a node has fewer, also with plugins; a file that keeps changing must not fill the memory
			d.known = map[fileIdentity]*memo[string]{}
		}
		m = &memo[string]{}
		d.known[id] = m
	}
	d.mu.Unlock()
	sum, err := m.get(func() (string, error) { return digest(fd) })
	if err != nil { // storage that was away for a moment must not fail the host until the agent restarts
		d.mu.Lock()
		defer d.mu.Unlock()
		delete(d.known, id)
	}
	return sum, err
}

// digest reads with pread, so that concurrent reads of one descriptor do not interfere.
func digest(fd int) (string, error) {
	h := sha256.New()
	if _, err := io.CopyBuffer(h, io.NewSectionReader(readerAt(fd), 0, 1<<62), make([]byte, 256<<10)); err != nil {
		return "", err
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}

type readerAt int

func (r readerAt) ReadAt(b []byte, offset int64) (int, error) {
	for {
		n, err := unix.Pread(int(r), b, offset)
		switch {
		case errors.Is(err, unix.EINTR):
		case err != nil:
			return 0, err
		case n == 0:
			return 0, io.EOF
		default:
			hashed.Add(int64(n))
			return n, nil
		}
	}
}

// Digest implements Host. Memory stays small whatever the file's size.
func (l *LiveHost) Digest(path string) (string, error) {
	return l.root.digest(path, func(fd int) (string, error) { return l.digestOf(path, fd) })
}

// digestOf reads an open file, unless dm-verity proves its digest.
func (l *LiveHost) digestOf(path string, fd int) (string, error) {
	var file unix.Stat_t
	if err := unix.Fstat(fd, &file); err != nil {
		return "", err
	}
	if sum, ok := l.verifiedDigest(path, file); ok {
		return sum, nil
	}
	return l.digests.of(fd)
}

// Digest implements Host. It always reads the file, because nothing in a tree comes from the kernel.
func (t *RootTree) Digest(path string) (string, error) { return t.root.digest(path, new(Digests).of) }

func (r root) digest(path string, of func(fd int) (string, error)) (string, error) {
	info, err := r.Stat(path)
	if err != nil {
		return "", err
	}
	if !info.Mode.IsRegular() { // opening a device can act on it
		return "", &os.PathError{Op: "read", Path: path, Err: errors.New("not a regular file")}
	}
	fd, err := r.open("open", path, unix.O_RDONLY|unix.O_NONBLOCK|unix.O_NOCTTY)
	if err != nil {
		return "", err
	}
	defer unix.Close(fd)
	sum, err := of(fd)
	if err != nil {
		return "", &os.PathError{Op: "read", Path: path, Err: err}
	}
	return sum, nil
}

// Executable implements Host. It follows the magic link /proc/PID/exe, which leads to the running file
// even after it was replaced or deleted.
func (l *LiveHost) Executable(pid int) (Executable, error) {
	fd, path, err := l.openExecutable(pid, unix.O_PATH)
	if err != nil {
		return Executable{}, err
	}
	defer unix.Close(fd)
	var e Executable
	e.Path, e.Deleted = strings.CutSuffix(path, " (deleted)")
	there, err := l.open("stat", e.Path, unix.O_PATH)
	if errors.Is(err, os.ErrNotExist) {
		return e, nil
	}
	if err != nil {
		return Executable{}, err
	}
	defer unix.Close(there)
	var running, found unix.Stat_t
	if err := errors.Join(unix.Fstat(fd, &running), unix.Fstat(there, &found)); err != nil {
		return Executable{}, fmt.Errorf("cannot compare %s with /proc/%d/exe: %w", e.Path, pid, err)
	}
	e.OnDisk = running.Dev == found.Dev && running.Ino == found.Ino
	return e, nil
}

// ExecutableDigest implements Host. It describes the running file, not the one at its path.
func (l *LiveHost) ExecutableDigest(pid int) (string, error) {
	fd, path, err := l.openExecutable(pid, unix.O_RDONLY|unix.O_NONBLOCK|unix.O_NOCTTY)
	if err != nil {
		return "", err
	}
	defer unix.Close(fd)
	sum, err := l.digestOf(path, fd)
	if err != nil {
		return "", fmt.Errorf("cannot read /proc/%d/exe: %w", pid, err)
	}
	return sum, nil
}

// openExecutable opens the program of a process and returns its path as the kernel has it.
func (l *LiveHost) openExecutable(pid, flags int) (fd int, path string, err error) {
	if pid <= 0 {
		return -1, "", fmt.Errorf("cannot read process %d: not a process id", pid)
	}
	proc, err := l.open("open", "/proc", unix.O_PATH|unix.O_DIRECTORY)
	if err != nil {
		return -1, "", err
	}
	defer unix.Close(proc)
	name := strconv.Itoa(pid) + "/exe"
	target := make([]byte, unix.PathMax)
	n, err := unix.Readlinkat(proc, name, target)
	if err != nil {
		return -1, "", fmt.Errorf("cannot read /proc/%s: %w", name, err)
	}
	if fd, err = unix.Openat(proc, name, flags|unix.O_CLOEXEC, 0); err != nil {
		return -1, "", fmt.Errorf("cannot open /proc/%s: %w", name, err)
	}
	return fd, printable(target[:n]), nil
}
