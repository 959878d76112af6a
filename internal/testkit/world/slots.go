package world

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/slotstate"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/slot"
	"github.com/strongroom/strongroom/internal/node/slotwriter/slotwritertest"
	"github.com/strongroom/strongroom/internal/platform/lab/container"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// The images in the slots of a test are tiny, so that an upgrade takes seconds. Whichever of them the lab's boot loader
// chooses, the node runs its [Image], with the root hash and the version of the chosen one.

// load mounts the root of the next boot.
func (n *Node) load() container.Root {
	entry, err := slot.Load(n.Path("efi"))
	if errors.Is(err, fs.ErrNotExist) { // It has one slot.
		return n.image.mount(n.Path("image"), nil)
	}
	must.Do(err)
	kernel := must.Get(os.ReadFile(entry))
	var own []overlay.Fragment
	if fields := imageFields.Find(kernel); fields != nil {
		own = append(own, n.image.root.release(string(fields)))
	}
	root := n.image.mount(n.Path("image"), own)
	root.Hash = string(kernel[:64])

	must.Do(os.RemoveAll(n.Path(node.HeldPath)))
	if _, isBad := n.badImages.Load(root.Hash); isBad {
		put(n.directory, overlay.File(node.HeldPath, ""))
	}
	return root
}

// InstallSlots gives a machine that has not started yet two slots, of which one contains an image with the version 1.0.
// The image of the machine needs the parameter slots = 2.
func (w *World) InstallSlots(image *Image, machine string) {
	if image.first == nil {
		image.first = slotwritertest.NewImage(w.t, "1.0", 1<<20)
		image.UseSlots(must.Get(signature.PublicPEM(slotwritertest.Key().Public())))
	}
	m := slotwritertest.NewMachine(w.t, image.first, 4096, 8)
	w.Shell(`cd $1 && cp -r $2/efi/. efi && cp $3 disk.raw`, filepath.Join(Directory, machine), m.Node.Root, m.Disk)
}

// SlotServerRelease is the release that a node with two slots takes its server for.
const SlotServerRelease = "1.21.1"

// UseSlots gives an image with the parameter slots = 2 the public keys that may sign upgrades.
func (i *Image) UseSlots(keys []byte) {
	i.Set("upgrade_keys", string(keys))
	i.Add(slotstate.ServerPath, []byte(SlotServerRelease+"\n"), 0o644)
	i.Add(units+"hostcheck-slot-grace.timer.d/short.conf", []byte("[Timer]\nOnActiveSec=\nOnActiveSec=3\n"), 0o644)
}

// Kernel returns a kernel with which a node reports that it runs an image.
func Kernel(i slotstate.Image) []byte {
	return fmt.Appendf(nil, "%s\nIMAGE_ID=%s\nIMAGE_VERSION=%s\n", i.RootHash, i.Name, i.Version)
}

// InsertDisk gives an erased machine the disk in a file below [Directory], whose EFI system partition begins at an
// offset. The machine's image needs [Image.UseSlots].
func (n *Node) InsertDisk(file string, espOffset int64) {
	n.w.Shell(`cd $1 && mcopy -s -i $2@@$3 ::EFI efi/ && ln -f $2 disk.raw`, n.directory, file, fmt.Sprint(espOffset))
}

// CloseGate makes the gate of an image fail on a machine with two slots.
func (n *Node) CloseGate(rootHash string) { n.badImages.Store(rootHash, true) }

// NewUpgrade returns an image to stage, for the server that the nodes run.
func NewUpgrade(t testing.TB, version string, size int) *slotwritertest.Image {
	image := slotwritertest.NewImage(t, version, size)
	image.Predicate["profile"] = servertest.Product().ID + "/" + control.Container
	return image
}
