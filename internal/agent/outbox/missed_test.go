package outbox

import (
	"crypto/ed25519"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

// miss seals an entry as the second audit device does.
func (m *machine) miss() {
	w := must.Get(NewWriter(m.settings))
	w.Key = ed25519.NewKeyFromSeed(noise(ed25519.SeedSize))
	line := m.entry("kv/missed")
	sealed := must.Get(w.Seal(io.NewSectionReader(strings.NewReader(line), 0, int64(len(line))), m.now()))
	must.NoError(m.t, m.outbox.missedStore(w.Cluster).Put(m.t.Context(), sealed.Piece, sealed.Content))
}

func TestMissedEntriesLeaveTheNodeEvenWhileItsPartitionIsFull(t *testing.T) {
	if !nstest.Inside(t) {
		return
	}
	store := newBucket(t, "a")
	m := newMachineOn(t, smallPartition(t), store)
	filler := filepath.Join(filepath.Dir(m.log), "filler")
	if os.WriteFile(filler, noise(4<<20), 0o600) == nil {
		t.Fatal("the partition is not full")
	}
	m.miss()
	if s := m.seal(); s.OnlyHere != 1 {
		t.Errorf("the piece on /var does not count: %+v", s)
	}
	must.NoError(t, m.upload(store))
	m.requireAllOnce(store)

	m.miss()
	must.NoError(t, os.Remove(filler))
	m.tick()
	if left := m.pieces(m.outbox.missedFiles()); len(left) > 0 {
		t.Errorf("these stay on /var: %v", left)
	}
	m.restart()
	must.NoError(t, m.upload(store))
	m.requireAllOnce(store)
}
