package tooltest

import (
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// built contains the path of each program that this process has brought up to date.
var built sync.Map

// Program returns the path of "hostcheck" or "imagebuild", built from the working tree as for a release. Both are in
// one directory. The tests of all packages share the files and must not change them.
func Program(t testing.TB, name string) string {
	t.Helper()
	DependOnTree()
	if path, ok := built.Load(name); ok {
		return path.(string)
	}
	// The path is fixed, because go build does not link a program again that is up to date.
	dir := filepath.Join(Root(t), ".build", "programs")
	must.NoError(t, os.MkdirAll(dir, 0o755))
	lock, err := os.Open(dir)
	must.NoError(t, err)
	defer lock.Close()
	must.NoError(t, syscall.Flock(int(lock.Fd()), syscall.LOCK_EX))

	path := filepath.Join(dir, name)
	build := exec.Command("go", "build", "-trimpath", "-buildvcs=false", "-ldflags=-s -w", "-o", path, "./cmd/"+name)
	build.Dir = Root(t)
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build %s: %v\n%s", name, err, out)
	}
	// go build has touched the file, which the cache of go test would take for a change.
	must.NoError(t, os.Chtimes(path, time.Time{}, time.Unix(1_700_000_000, 0)))
	built.Store(name, path)
	return path
}

// ProgramsOfCommit returns a directory with both programs, as `make build` gives them in a commit of the repository's history.
func ProgramsOfCommit(t testing.TB, commit string) string {
	t.Helper()
	checkout := filepath.Join(Root(t), ".build", "commits", commit)
	const script = `test -d "$1" || git clone --quiet --shared --no-checkout . "$1"
		git -C "$1" checkout --quiet --force --detach "$2"
		make -C "$1" build`
	build := exec.Command("sh", "-ec", script, "sh", checkout, commit)
	build.Dir = Root(t)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build %s, which a shallow clone lacks: %v\n%s", commit, err, out)
	}
	return filepath.Join(checkout, "bin")
}
