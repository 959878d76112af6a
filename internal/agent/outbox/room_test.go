package outbox

import (
	"crypto/rand"
	"encoding/hex"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

func noise(size int) []byte {
	random := make([]byte, size)
	_, _ = rand.Read(random) // It never fails.
	return random
}

func halfCompressible() string {
	return hex.EncodeToString(noise(28<<10)) + strings.Repeat("a", 6<<10)
}

// smallPartition has room for 32 files of [machine.fill], or for about 55 of their pieces.
func smallPartition(t *testing.T) string {
	directory := t.TempDir()
	must.NoError(t, unix.Mount("audit", directory, "tmpfs", 0, "size=2m"))
	t.Cleanup(func() { _ = unix.Unmount(directory, unix.MNT_DETACH) })
	return directory
}

// fill writes and rotates files. The test fails if the server finds no room.
func (m *machine) fill(files int, afterEach func()) {
	for range files {
		m.rotate()
		m.append(m.log, m.entry(halfCompressible()))
		m.pass(settleTime)
		m.tick()
		afterEach()
	}
}

func TestFullPartitionLosesNothingThatHasACopy(t *testing.T) {
	if !nstest.Inside(t) {
		return
	}
	store := newBucket(t, "a")
	m := newMachineOn(t, smallPartition(t), store)
	m.fill(70, func() { must.NoError(t, m.upload(store)) })
	store.isDown.Store(true)
	m.fill(40, func() {})
	store.isDown.Store(false)
	s := m.seal()
	must.NoError(t, m.upload(store))
	m.requireAllOnce(store)
	if s.Losses != (Losses{}) {
		t.Errorf("%+v", s)
	}
}

func TestFullPartitionWithoutCopiesLosesTheOldestVisibly(t *testing.T) {
	if !nstest.Inside(t) {
		return
	}
	m := newMachineOn(t, smallPartition(t))
	m.fill(80, func() {})
	m.seal()
	m.restart()
	s, kept, gaps := m.status(), m.read(m.client.Sink()), m.gaps(m.client.Sink())
	lost := len(m.written) - len(kept)
	if lost == 0 || len(kept) < 45 || !slices.Equal(kept, m.written[lost:]) {
		t.Errorf("kept %d entries of %d, or not the newest", len(kept), len(m.written))
	}
	if s.LostPieces != uint64(lost) || s.LostAt.IsZero() || len(gaps) != 1 || gaps[0].To != uint64(lost) {
		t.Errorf("%d are lost: %+v, %v", lost, s, gaps)
	}
}

func TestFilesThatFillThePartitionAfterAnUpgradeAreAllSealed(t *testing.T) {
	if !nstest.Inside(t) {
		return
	}
	m := newMachineOn(t, smallPartition(t))
	for range 30 {
		m.rotate()
		m.append(m.log, m.entry(halfCompressible()))
	}
	m.pass(settleTime)
	m.seal()
	m.requireAllOnce(m.client.Sink())
}

func TestFilesThatCannotBeSealedGoOnlyForTheServerAndLeaveAGap(t *testing.T) {
	if !nstest.Inside(t) {
		return
	}
	m := newMachineOn(t, smallPartition(t))
	m.settings.Recipients = []string{"no key"}
	m.configure()
	m.fill(25, func() {})
	if s := m.status(); s.Error == "" || s.LostBytes > 0 {
		t.Errorf("with room: %+v", s)
	}
	m.fill(15, func() {})
	if s := m.status(); s.LostBytes == 0 || len(m.gaps(m.client.Sink())) != 1 {
		t.Errorf("without room: %+v", s)
	}
}

func TestSealedFilesBeyondTheirNumberAreDeleted(t *testing.T) {
	m := newMachine(t)
	m.outbox.Retention.Keep = 2
	for range 5 {
		m.rotate()
		m.write()
	}
	m.seal()
	m.requireAllOnce(m.client.Sink())
	if _, err := os.Stat(m.log + ".3"); err == nil {
		t.Errorf("left %v", must.Get(filepath.Glob(m.log+"*")))
	}
}

func TestOnlyPiecesWithACopyExpire(t *testing.T) {
	m := newMachine(t)
	m.write()
	copied := m.seal().Heads[0]
	must.Get(m.client.NoteFetched(t.Context(), Numbers{copied.Stream: copied.Number}))
	m.write()
	m.seal()
	m.pass(m.settings.KeepFor + time.Hour)
	m.tick()
	if got := m.read(m.client.Sink()); !slices.Equal(got, m.written[1:]) {
		t.Errorf("left %q", got)
	}
}
