package folderlock

import (
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/internal/base/filelock"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// Between its fork and its exec, a child has a copy of each of its parent's descriptors.
func TestAChildThatIsStartingDoesNotKeepTheLock(t *testing.T) {
	folder := must.Get(filepath.EvalSymlinks(t.TempDir()))
	unlock := Lock(folder)
	inherited := must.Get(syscall.Dup(descriptorOf(t, folder)))
	defer syscall.Close(inherited)
	next := must.Get(os.Open(folder))
	defer next.Close()
	if filelock.Try(next) == nil {
		t.Fatal("the folder is not locked")
	}

	unlock()

	if err := filelock.Try(next); err != nil {
		t.Errorf("the folder is still locked: %v", err)
	}
}

func descriptorOf(t *testing.T, path string) int {
	for _, link := range must.Get(filepath.Glob("/proc/self/fd/*")) {
		if target, _ := os.Readlink(link); target == path {
			return must.Get(strconv.Atoi(filepath.Base(link)))
		}
	}
	t.Fatalf("%s is not open", path)
	return 0
}
