package world

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/filelock"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// awaitTurn limits the worlds of all processes on this machine. The slow suites run several packages at once, and some of
// those run several worlds. With more than two for each processor, the commands miss their deadlines.
func awaitTurn(t testing.TB) {
	dir := filepath.Join(must.Get(image.UserCache()), "world-locks")
	must.NoError(t, os.MkdirAll(dir, 0o700))
	for range wait.Every(time.Second).Attempts(t.Context()) {
		for i := range 2 * runtime.NumCPU() {
			lock := must.Get(os.Create(filepath.Join(dir, fmt.Sprint(i))))
			if filelock.Try(lock) == nil {
				t.Cleanup(func() { lock.Close() })
				return
			}
			lock.Close()
		}
	}
}
