package world

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/disk/gpt"
	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/imagetest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// keptFor is how long the cache keeps a layer that no test uses.
const keptFor = 24 * time.Hour

// root is the unpacked root of a real bake with the default [Profile], without hostcheck and the server.
type root struct {
	directory string
	overlay   *overlay.Tree
}

// bakedRoot bakes when the hardening or the code of the bake has changed, and each week for Debian's updates. That needs
// the network.
func bakedRoot(t testing.TB) root {
	tree := must.Get(checktest.Compile(t, Profile()).Overlay())
	inputs := must.Get(tree.Digest()) + week()
	for _, source := range must.Get(filepath.Glob(tooltest.Root(t) + "/internal/image/*.go")) {
		if !strings.HasSuffix(source, "_test.go") {
			inputs += digest.Bytes(must.Get(os.ReadFile(source)))
		}
	}
	return root{cached(t, inputs, func(directory string) { bake(t, tree, directory) }), tree}
}

// week is passed on to the run in the world's namespaces, which could not bake if a new week had begun.
func week() string {
	const variable = "STRONGROOM_WORLD_WEEK"
	if os.Getenv(variable) == "" {
		must.Do(os.Setenv(variable, fmt.Sprint(time.Now().ISOWeek())))
	}
	return os.Getenv(variable)
}

func bake(t testing.TB, tree *overlay.Tree, directory string) {
	spec := imagetest.Spec(t)
	spec.Name = "node"
	spec.Version = "1.0"
	spec.Overlay = tree
	partitions := imagetest.Bake(t, spec).Partitions
	i := slices.IndexFunc(partitions, func(p image.Partition) bool { return p.Type == gpt.TypeRoot })
	run(t, "unsquashfs", "-offset", fmt.Sprint(partitions[i].Start), "-dest", directory, spec.OutputDir+"/disk.raw")
}

// programLayer returns a directory that has a program at its path in the image. All nodes share its pages in memory.
func programLayer(t testing.TB, source, path string) string {
	file := must.Get(os.Stat(source))
	return cached(t, fmt.Sprint(source, path, file.Size(), file.ModTime().UnixNano()), func(directory string) {
		run(t, "install", "-D", "--mode=711", source, directory+path)
	})
}

// cached returns the directory that create has made for some inputs, in this process or in another one.
func cached(t testing.TB, inputs string, create func(directory string)) string {
	cache := filepath.Join(must.Get(image.UserCache()), "world")
	must.NoError(t, os.MkdirAll(cache, 0o700))
	lock := must.Get(os.Open(cache))
	defer lock.Close()
	must.NoError(t, syscall.Flock(int(lock.Fd()), syscall.LOCK_EX))

	directory := filepath.Join(cache, digest.Bytes([]byte(inputs))[:16])
	if _, err := os.Stat(directory); err != nil {
		partial := filepath.Join(cache, "partial")
		prune(cache, partial)
		create(partial)
		must.NoError(t, os.Rename(partial, directory))
	}
	must.NoError(t, os.Chtimes(directory, time.Time{}, time.Now()))
	return directory
}

// prune renames each old layer first, so that an interruption leaves no half of one.
func prune(cache, partial string) {
	must.Do(os.RemoveAll(partial))
	for _, entry := range must.Get(os.ReadDir(cache)) {
		if time.Since(must.Get(entry.Info()).ModTime()) > keptFor {
			must.Do(os.Rename(filepath.Join(cache, entry.Name()), partial))
			must.Do(os.RemoveAll(partial))
		}
	}
}

func run(t testing.TB, argv ...string) {
	if out, err := exec.Command(argv[0], argv[1:]...).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", argv[0], err, out)
	}
}
