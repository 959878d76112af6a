package world

import (
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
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
	"github.com/strongroom/strongroom/internal/testkit/nstest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// keptFor is how long the cache keeps a layer that no test uses.
const keptFor = 24 * time.Hour

// root is the unpacked root of a real bake with the default [Profile], without hostcheck and the server.
type root struct {
	directory string
	overlay   *overlay.Tree
}

// bakedRoot passes the directory on to the run in the world's namespaces, which has no network for a bake.
func bakedRoot(t testing.TB) root {
	tree := must.Get(checktest.Compile(t, Profile()).Overlay())
	variable := "STRONGROOM_WORLD_ROOT_" + servertest.Product().ID
	if !nstest.IsInside() {
		cache := filepath.Join(must.Get(image.UserCache()), "world")
		directory := cached(t, cache, inputsOfBake(t, tree), func(directory string) { bake(t, tree, directory) })
		must.NoError(t, os.Setenv(variable, directory))
	}
	if os.Getenv(variable) == "" {
		t.Fatal("there is no baked root: call world.Build before the test enters its namespaces")
	}
	return root{os.Getenv(variable), tree}
}

// inputsOfBake changes with the hardening and the code of the bake, and each week for Debian's updates.
func inputsOfBake(t testing.TB, tree *overlay.Tree) string {
	inputs := must.Get(tree.Digest()) + fmt.Sprint(time.Now().ISOWeek())
	must.NoError(t, filepath.WalkDir(tooltest.Root(t)+"/internal/image", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() && !strings.HasSuffix(path, "_test.go") {
			inputs += checksum(path)
		}
		return err
	}))
	return inputs
}

// checksum is a CRC, because each test would need seconds for the SHA-256 of the server.
func checksum(path string) string {
	file := must.Get(os.Open(path))
	defer file.Close()
	sum := crc32.NewIEEE()
	size := must.Get(io.Copy(sum, file))
	return fmt.Sprintln(size, sum.Sum32())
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

var imageFields = regexp.MustCompile(`(?m)^IMAGE_ID=.*\nIMAGE_VERSION=.*\n`)

// release returns the root's os-release with other [imageFields].
func (r root) release(fields string) overlay.Fragment {
	const path = "/usr/lib/os-release"
	return overlay.File(path, imageFields.ReplaceAllLiteralString(string(must.Get(os.ReadFile(r.directory+path))), fields))
}

// programLayer returns a directory that has a program at its path in the image. All nodes share its pages in memory.
func (r root) programLayer(t testing.TB, source, path string) string {
	return cached(t, filepath.Dir(r.directory), path+checksum(source), func(directory string) {
		run(t, "install", "-D", "--mode=711", source, directory+path)
	})
}

// cached returns the directory that create has made for some inputs, in this process or in another one.
func cached(t testing.TB, cache, inputs string, create func(directory string)) string {
	must.NoError(t, os.MkdirAll(cache, 0o700))
	lock := must.Get(os.Open(cache))
	defer lock.Close()
	must.NoError(t, syscall.Flock(int(lock.Fd()), syscall.LOCK_EX))

	directory := filepath.Join(cache, digest.Bytes([]byte(inputs))[:16])
	if _, err := os.Stat(directory); err != nil {
		partial := filepath.Join(cache, "partial")
		prune(cache, partial)
		create(partial)
		run(t, "sync", "--file-system", partial)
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
