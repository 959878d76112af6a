package rack

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/node/install"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// A disk that has changed its key reads as noise, and has lost the mark of the unfinished erasure.
func TestAnErasureThatHasLeftNoiseIsFinishedOnlyOnTheSameDiskAndRecorded(t *testing.T) {
	s := newSite(t, 1)
	b := s.machines[0]
	nameDisk := func(id string) {
		dir := filepath.Join(b.root, "dev/disk/by-id")
		must.NoError(t, os.RemoveAll(dir))
		must.NoError(t, os.MkdirAll(dir, 0o755))
		must.NoError(t, os.Symlink("../../sda", filepath.Join(dir, id)))
	}
	nameDisk("ata-OURS")
	must.NoError(t, s.up())
	node := b.node().NodeID
	reached, _ := b.holdAt("erasing the disk")
	ctx, interrupt := context.WithCancel(t.Context())
	go func() {
		<-reached
		interrupt()
	}()
	erasure := Erasure{Name: "m1", Abandon: true, Confirm: yes}
	wantError(t, s.Erase(ctx, erasure), "canceled")
	b.Machine.Stop()
	noise := bytes.Repeat([]byte{0x5a}, diskSize)
	put(t, filepath.Join(b.root, "dev/sda"), noise)

	nameDisk("ata-OTHER")
	wantError(t, s.Erase(t.Context(), erasure), "unknown data")
	if !bytes.Equal(b.content(), noise) {
		t.Error("another disk was changed")
	}
	nameDisk("ata-OURS")
	must.NoError(t, s.Erase(t.Context(), erasure))

	files, _ := filepath.Glob(filepath.Join(s.dir, "rack.state/erasures/*"))
	if len(files) != 1 || !strings.Contains(s.said.String(), files[0]) || !b.empty() {
		t.Fatalf("the records are %q, and the disk is empty: %t", files, b.empty())
	}
	content, err := os.ReadFile(files[0])
	must.NoError(t, err)
	var r erasureRecord
	must.NoError(t, json.Unmarshal(content, &r))
	if r.NodeID != node || r.DiskIDs[0] != "ata-OURS" || !r.Result.Overwritten || r.Result.Bytes != diskSize || r.Finished.IsZero() {
		t.Errorf("the record is %s", content)
	}
}

func TestARecordSpeaksOnlyOfItsOwnDiskAndInstaller(t *testing.T) {
	for name, c := range map[string]struct {
		first, second string // the names of the disks
		node          string
		files         int
	}{
		"the same disk":       {"ata-A", "ata-A", "old", 1},
		"an exchanged disk":   {"ata-A", "ata-B", "", 2},
		"disks without names": {"", "", "", 2},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, 1)
			machines, done, err := s.observe(t.Context(), nil)
			must.NoError(t, err)
			defer done()
			v := newWindow(machines[0], install.Assignment{Erase: true})
			failed := erasureRecord{Schema: erasureSchema, MAC: v.MAC, NodeID: "old", DiskIDs: strings.Fields(c.first), Image: "earlier"}
			must.NoError(t, failed.write(v.erasurePath(unfinished)))

			f := install.Finding{Selector: v.Disk, Hardware: c.second}
			must.NoError(t, v.recordErasureBegun(f))
			v.recordErasureFinished(install.Message{Finding: &f})

			files := must.Get(filepath.Glob(v.erasurePath("*")))
			var r erasureRecord
			must.NoError(t, json.Unmarshal(must.Get(os.ReadFile(files[0])), &r))
			if len(files) != c.files || r.NodeID != c.node || r.Image != s.RootHash || r.Begun.IsZero() {
				t.Errorf("the first of %d records is %+v", len(files), r)
			}
		})
	}
}
