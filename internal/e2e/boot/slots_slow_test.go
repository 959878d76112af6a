//go:build boot && slow

package boot

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	nodeslot "github.com/strongroom/strongroom/internal/node/slot"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const slotSize = 512 << 20

// slotChecks are the checks of an inspection that only an image with two slots has.
var slotChecks = []string{"loader-measurements", "loader-settings", "idle-slot", "kernel-root"}

// withRootlessTrial returns a copy of a disk with an armed kernel whose root does not exist. Its signature is invalid.
func withRootlessTrial(t *testing.T, disk *qemu.Disk, dir string) *qemu.Disk {
	t.Helper()
	path := raw(t, disk)
	hash := manifestOf(t, dir).RootHash
	kernel := output(t, "mtype", "-i", path+"@@1M", "::/"+nodeslot.Entries+"/"+nodeslot.FirstEntry(hash))
	changed := filepath.Join(t.TempDir(), "kernel")
	must.NoError(t, os.WriteFile(changed, bytes.ReplaceAll(kernel, []byte(hash), bytes.Repeat([]byte("a"), len(hash))), 0o600))
	output(t, "mcopy", "-i", path+"@@1M", changed, "::/"+nodeslot.Entries+"/2-aaaaaaaaaaaa+1.efi")
	return newDisk(t, path)
}

// requireEntries requires that the boot loader's directory on a raw disk has only one file.
func requireEntries(t *testing.T, disk, want string) {
	t.Helper()
	listing := string(output(t, "mdir", "-b", "-i", disk+"@@1M", "::/"+nodeslot.Entries))
	if got := strings.TrimSpace(listing); got != "::/"+nodeslot.Entries+"/"+want {
		t.Errorf("the entries are %q, want %s", got, want)
	}
}
