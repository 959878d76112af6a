//go:build boot && slow

package stockdebian

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const recoveryKey = "cbdefghi-jklnrtuv-cbdefghi-jklnrtuv-cbdefghi-jklnrtuv-cbdefghi-jklnrtuv"

// formatAsNode gives a disk the partitions that a recovery needs. TestProtectedNode shows that a real node's key opens its own.
const formatAsNode = `
	printf 'label: gpt\nsize=64M, name=strongroom-var\nname=strongroom-vault\n' | sfdisk /dev/disk/by-id/virtio-node
	udevadm settle
	cd /dev/disk/by-partlabel
	mkdir -p /tmp/node` + configure.RecoveryDirectory + ` /tmp/node/data/raft
	touch /tmp/node` + configure.RecoveryDirectory + `/node.key.age /tmp/node/data/raft/raft.db
	mkfs.ext4 -d /tmp/node/var strongroom-var
	printf ` + recoveryKey + ` >/tmp/key
	cryptsetup luksFormat --batch-mode --pbkdf pbkdf2 --pbkdf-force-iterations 1000 --key-file /tmp/key strongroom-vault
	cryptsetup open --key-file /tmp/key strongroom-vault new
	mkfs.ext4 -d /tmp/node/data /dev/mapper/new
	udevadm settle
	cryptsetup close new`

// recoverData needs a virtual machine with the empty disk "node", because the commands use the kernel's device mapper.
func recoverData(t *testing.T, m *Machine) {
	page := docstest.Follow(t, "docs/operate/disks.md")
	asRoot := func(script, keys string) string {
		must.Get(m.Run(t.Context(), "cat >script", script))
		return must.Get(m.Run(t.Context(), "sudo sh -e script", keys))
	}
	asRoot(formatAsNode, "")

	page.Step("strongroom-var").RunWith(func(script string) {
		if listed := asRoot(script, ""); !strings.Contains(listed, "node.key.age") {
			t.Errorf("the commands have listed %q", listed)
		}
	})
	page.Step("cryptsetup open").RunWith(func(script string) { asRoot(script, recoveryKey+"\n") })
	want(t, m, "sudo ls /mnt/data/raft", "raft.db")
	want(t, m, "findmnt -no OPTIONS /mnt/data", "ro,")
}
