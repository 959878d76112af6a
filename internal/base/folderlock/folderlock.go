// Package folderlock keeps one short update of a file on a workstation from undoing another.
package folderlock

import (
	"context"
	"errors"
	"os"
	"sync"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/base/filelock"
	"github.com/strongroom/strongroom/internal/base/wait"
)

var mutexes sync.Map // path → *sync.Mutex

// Lock waits for the other updates in a folder. It gives up on other processes if the folder does not exist, where the
// system has no such locks, or if one of them hangs.
func Lock(path string) (unlock func()) {
	entry, _ := mutexes.LoadOrStore(path, new(sync.Mutex))
	updating := entry.(*sync.Mutex)
	updating.Lock()
	folder, err := os.Open(path)
	if err != nil {
		return updating.Unlock
	}
	for range wait.Every(10 * time.Millisecond).For(5 * time.Second).Attempts(context.Background()) {
		if !errors.Is(filelock.Try(folder), syscall.EWOULDBLOCK) {
			break
		}
	}
	return func() {
		filelock.Release(folder)
		updating.Unlock()
	}
}
