package world

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/catalogue/slotstate"
	"github.com/strongroom/strongroom/internal/node/slotwriter/slotwritertest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// loader plays systemd-boot. It chooses an entry, uses up its try, and takes the root hash from the kernel. An image
// for which /var/bad has a file gets a mark that closes its gate. A kernel of [Kernel] also brings its os-release.
const loader = `cd /var/efi/EFI/Linux
entry=$(ls *.efi | grep -vF +0 | sort -n | tail -n 1)
hash=$(head -c 64 $entry)
if grep -aq ^IMAGE_VERSION= $entry; then
	tail -n +2 $entry > /etc/booted-release
fi
case $entry in *+1.efi) mv $entry ${entry%+1.efi}+0-1.efi ;; esac
echo roothash=$hash > /var/cmdline
rm -f /var/lib/hostcheck/held
[ ! -e /var/bad/$hash ] || touch /var/lib/hostcheck/held
`

// slotUnits give a container what firmware and kernel give a machine. Its disk is the file /var/disk.
var slotUnits = map[string]string{
	"loader.service": "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/sh -e /etc/loader\n",
	"efi.mount":      "[Unit]\nDefaultDependencies=no\n[Mount]\nWhat=/var/efi\nWhere=/efi\nOptions=bind\n",

	"service.d/cmdline.conf":                       "[Service]\nBindReadOnlyPaths=/var/cmdline:/proc/cmdline\n",
	"loader.service.d/early.conf":                  "[Unit]\nDefaultDependencies=no\n",
	"sysinit.target.d/loader.conf":                 "[Unit]\nRequires=loader.service efi.mount\nAfter=loader.service efi.mount\n",
	"hostcheck-slot-grace.timer.d/short.conf":      "[Timer]\nOnActiveSec=\nOnActiveSec=3\n",
	"hostcheck-operator-stage@.service.d/vda.conf": "[Service]\nProtectKernelTunables=no\nBindPaths=/var/sys:/sys /var/disk:/dev/vda\n",
}

// InstallSlots gives a machine that has not started yet two slots, of which one contains an image with the version 1.0.
// The image of the machine needs the parameter slots = 2.
func (w *World) InstallSlots(image *Image, machine string) {
	if image.first == nil {
		image.first = slotwritertest.NewImage(w.t, "1.0", 1<<20)
		image.UseSlots(must.Get(signature.PublicPEM(slotwritertest.Key().Public())))
	}
	m := slotwritertest.NewMachine(w.t, image.first, 4096, 8)
	w.Shell(`cd $1/var && cp -r $2/efi . && cp $3 disk && `+showDisk, filepath.Join(Directory, machine), m.Node.Root, m.Disk)
}

// showDisk runs in a machine's /var, and tells the node that /efi is on its disk.
const showDisk = `touch cmdline && mkdir -p bad sys/dev/block sys/fs/cgroup &&
	ln -s ../../block/vda/vda1 sys/dev/block/$(stat -c %Hd:%Ld efi)`

// SlotServerRelease is the release that a node with two slots takes its server for.
const SlotServerRelease = "1.21.1"

// UseSlots adds a boot loader to an image with the parameter slots = 2, and the public keys that may sign upgrades.
func (i *Image) UseSlots(keys []byte) {
	i.Add("/etc/loader", []byte(loader), 0o644)
	i.Add(slotstate.KeysPath, keys, 0o644)
	i.Add(slotstate.ServerPath, []byte(SlotServerRelease+"\n"), 0o644)
	must.Do(os.Symlink("../../etc/booted-release", i.directory+"/usr/lib/os-release"))
	i.Add("/etc/booted-release", []byte("ID=debian\nIMAGE_ID=node\nIMAGE_VERSION=1.0\n"), 0o644)
	for unit, content := range slotUnits {
		i.Add(units+unit, []byte(content), 0o644)
	}
}

// Kernel returns a kernel with which a node reports that it runs an image.
func Kernel(i slotstate.Image) []byte {
	return fmt.Appendf(nil, "%s\nID=debian\nIMAGE_ID=%s\nIMAGE_VERSION=%s\n", i.RootHash, i.Name, i.Version)
}

// InsertDisk gives an erased machine the disk in a file, whose EFI system partition begins at an offset. The machine's
// image needs [Image.UseSlots].
func (n *Node) InsertDisk(file string, espOffset int64) {
	n.w.Shell(`cd $1/var && mkdir efi && mcopy -s -i $2@@$3 ::EFI efi && touch disk && mount --bind $2 disk && `+showDisk,
		n.directory, file, fmt.Sprint(espOffset))
}

// CloseGate makes the gate of an image fail on a machine with two slots.
func (n *Node) CloseGate(rootHash string) {
	must.Do(os.WriteFile(n.Path("/var/bad/"+rootHash), nil, 0o644))
}

// NewUpgrade returns an image to stage, for the server that the nodes run.
func NewUpgrade(t testing.TB, version string, size int) *slotwritertest.Image {
	image := slotwritertest.NewImage(t, version, size)
	image.Predicate["profile"] = servertest.Product().ID + "/vm"
	return image
}
