package keysearch

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// slowDisk has one directory, whose files each take some time to open.
type slowDisk struct {
	files int
	delay time.Duration
}

func (d slowDisk) Describe(p string) (fs.FileMode, int64, error) {
	if p == "/" {
		return fs.ModeDir, 0, nil
	}
	return 0, 1, nil
}

func (d slowDisk) Names(string, int) (names []string, err error) {
	for i := range d.files {
		names = append(names, fmt.Sprint(i))
	}
	return names, nil
}

func (d slowDisk) Open(string) (io.ReadCloser, error) {
	time.Sleep(d.delay)
	return io.NopCloser(strings.NewReader("\x00")), nil
}

func TestASlowHostIsSearchedAsFarAsAPlainOneHasFiles(t *testing.T) {
	for name, c := range map[string]struct {
		disk           slowDisk
		searched, gaps int
	}{
		"a plain host on a cold disk": {slowDisk{5000, 10 * time.Millisecond}, 5000, 0},
		"a large tree on a cold disk": {slowDisk{40_000, 10 * time.Millisecond}, leastFiles, 1},
		"a large tree on a fast disk": {slowDisk{40_000, 100 * time.Microsecond}, 40_000, 0},
		"a disk that hardly works":    {slowDisk{5000, 7 * time.Second}, 26, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				control, cancel := context.WithTimeout(t.Context(), 20*time.Second)
				defer cancel()
				found := Run(control, c.disk, Scope{Roots: []string{"/"}})
				if found.Searched != c.searched || len(found.Gaps) != c.gaps {
					t.Errorf("got %+v, want %d files and %d gaps", found, c.searched, c.gaps)
				}
			})
		})
	}
}
