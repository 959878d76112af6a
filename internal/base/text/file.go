package text

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
)

// MaxFile is the size limit of [ReadFile]. The largest files that users write are reports and baselines, of less than 1 MiB.
const MaxFile = 32 << 20

// TooLarge is the error for an input that is over a limit, which is its value in bytes.
type TooLarge int64

func (e TooLarge) Error() string {
	if e >= 1<<20 && e%(1<<20) == 0 {
		return fmt.Sprintf("larger than %d MiB", int64(e)>>20)
	}
	return fmt.Sprintf("larger than %d bytes", int64(e))
}

// Limit returns a reader that fails with [TooLarge] if r has more than limit bytes. With io.LimitReader the input would seem to end there.
func Limit(r io.Reader, limit int64) io.Reader { return &limited{r: r, limit: limit} }

type limited struct {
	r           io.Reader
	limit, read int64
}

func (l *limited) Read(p []byte) (int, error) {
	if l.read > l.limit {
		return 0, TooLarge(l.limit)
	}
	n, err := l.r.Read(p[:min(int64(len(p)), l.limit-l.read+1)])
	if l.read += int64(n); l.read > l.limit {
		return n - 1, TooLarge(l.limit)
	}
	return n, err
}

// ReadAll reads an input of at most limit bytes. One without an end takes no more memory than that.
func ReadAll(r io.Reader, limit int64) ([]byte, error) { return readAll(r, limit, 0) }

// readAll makes no copy of an input that has the expected size.
func readAll(r io.Reader, limit, expected int64) ([]byte, error) {
	r = Limit(r, limit)
	var parts [][]byte
	part := make([]byte, 0, expected+bytes.MinRead)
	for {
		n, err := r.Read(part[len(part):cap(part)])
		part = part[:len(part)+n]
		switch {
		case err == io.EOF && parts == nil:
			return part, nil
		case err == io.EOF:
			return bytes.Join(append(parts, part), nil), nil
		case err != nil:
			return nil, err
		case len(part) == cap(part):
			parts, part = append(parts, part), make([]byte, 0, min(2*cap(part), 1<<20))
		}
	}
}

// ReadFile reads a file that a user has named, which may be a pipe. It refuses a large one, such as the disk of an image, before it fills the memory.
func ReadFile(path string) ([]byte, error) { return ReadFileUpTo(path, MaxFile) }

// ReadFileUpTo is [ReadFile] with another limit.
func ReadFileUpTo(path string, limit int64) ([]byte, error) {
	size, err := checkSize(path, limit)
	if err != nil {
		return nil, err
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	content, err := readAll(f, limit, size)
	if errors.Is(err, TooLarge(limit)) {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return content, err
}

// CheckSize refuses a regular file that is too large for [ReadFile], for a library that reads the file itself and reports every other fault.
func CheckSize(path string) error {
	_, err := checkSize(path, MaxFile)
	return err
}

// checkSize returns the size of a regular file, and 0 for anything else.
func checkSize(path string, limit int64) (int64, error) {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return 0, nil
	}
	if info.Size() > limit {
		return 0, fmt.Errorf("%s: %w", path, TooLarge(limit))
	}
	return info.Size(), nil
}
