package outbox

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestEntriesAreSealedOnceThroughRotationsAndRestarts(t *testing.T) {
	m := newMachine(t)
	for _, earlier := range []string{".3", ".2", ".1", ""} { // as an earlier release leaves them
		m.append(m.log+earlier, m.entry("old"))
	}
	m.seal()
	m.write()
	m.rotate()
	m.seal()
	m.append(m.log+".1", m.entry("before the server reopens"))
	m.write()
	m.rotate()
	m.write()
	m.restart()
	m.seal()
	m.restart()
	if s := m.seal(); s.UnsealedBytes != 0 || len(s.Heads) != 1 {
		t.Errorf("%+v", s)
	}
	m.requireAllOnce(m.client.Sink())
}

func TestFileWithTheInodeOfASealedOneIsSealedFromItsStart(t *testing.T) {
	m := newMachine(t)
	m.write()
	m.seal()
	must.NoError(t, os.Truncate(m.log, 0))
	m.pass(time.Second)
	m.write()
	m.write()
	m.seal()
	m.requireAllOnce(m.client.Sink())
}

func TestCrashBeforeTheCommitLeavesNoSecondPieceOfThatNumber(t *testing.T) {
	m := newMachine(t)
	m.write()
	m.seal()
	path := statePath(filepath.Dir(m.log))
	before := must.Get(os.ReadFile(path))
	m.write()
	m.seal()
	must.NoError(t, os.WriteFile(path, before, 0o600))
	m.restart()
	m.write()
	m.seal()
	m.requireAllOnce(m.client.Sink())
}

func TestDamagedStateBeginsAStreamAndSealsTwice(t *testing.T) {
	m := newMachine(t)
	m.write()
	m.seal()
	must.NoError(t, os.WriteFile(statePath(filepath.Dir(m.log)), []byte("\x00\x00"), 0o600))
	m.restart()
	m.write()
	if s := m.seal(); len(s.Heads) != 2 || s.OnlyHere != 2 {
		t.Errorf("%+v", s)
	}
	m.requireAllOnce(m.client.Sink(), m.written[0])
}

func TestEntriesBehindATornLineGetALineOfTheirOwn(t *testing.T) {
	const half = `{"auth":{"a":1},"request":{"id":"{x`
	torn := string(tornEntry([]byte(half)))
	for name, c := range map[string]struct {
		damage string
		want   []string
	}{
		"half an entry":      {half, []string{torn}},
		"NUL bytes":          {strings.Repeat("\x00", 100<<10), nil},
		"both":               {half + "\x00\x00", []string{torn}},
		"a hole in the file": {half + "\x00\x00" + `end"}` + "\n", []string{torn, string(tornEntry([]byte(`end"}`)))}},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMachine(t)
			m.append(m.log, m.entry("{unbalanced")+c.damage+m.entry("first after the cut")+m.entry("second"))
			m.seal()
			m.requireAllOnce(m.client.Sink(), c.want...)
		})
	}
}

func TestIncompleteLineWaitsForItsEndAndIsThenSealedAsTorn(t *testing.T) {
	m := newMachine(t)
	line := m.entry("slow")
	m.append(m.log, line[:20])
	if s := m.seal(); s.UnsealedBytes != 20 || s.OnlyHereSince.IsZero() {
		t.Errorf("%+v", s)
	}
	m.append(m.log, line[20:]+`{"cut`)
	m.pass(abandonedLine)
	if s := m.seal(); s.UnsealedBytes != 0 {
		t.Errorf("%+v", s)
	}
	m.write()
	m.seal()
	m.requireAllOnce(m.client.Sink(), string(tornEntry([]byte(`{"cut`))))
}

func TestFormatWithoutNewlinesIsSealed(t *testing.T) {
	m := newMachine(t)
	const jsonx = `<json:string name="type">request</json:string>`
	m.append(m.log, jsonx+jsonx)
	m.seal()
	m.requireAllOnce(m.client.Sink(), jsonx+jsonx+"\n")
}

func FuzzRepairReturnsLinesOfJSON(f *testing.F) {
	f.Add([]byte(`{"a":{"time":"t","type":"request"}` + "\x00{\n"))
	f.Fuzz(func(t *testing.T, line []byte) {
		repaired := repair(line)
		for line := range bytes.Lines(repaired) {
			if !json.Valid(line) || !bytes.HasSuffix(line, []byte("\n")) {
				t.Errorf("%q", line)
			}
		}
		if intact, damaged, err := scan(io.NewSectionReader(bytes.NewReader(repaired), 0, int64(len(repaired)))); intact == 0 || damaged > 0 || err != nil {
			t.Errorf("%q: %d, %d, %v", repaired, intact, damaged, err)
		}
	})
}

func TestEntriesWaitForOthersOnlyUntilTheyAreDue(t *testing.T) {
	m := newMachine(t, newBucket(t, "a"))
	m.write()
	m.tick()
	if s := m.status(); s.OnlyHere != 0 || s.OnlyHereSince.IsZero() {
		t.Errorf("at once: %+v", s)
	}
	m.pass(sealDelay)
	m.write()
	m.tick()
	m.requireAllOnce(m.client.Sink())
	m.pass(publishInterval)
	m.tick()
	if _, err := os.Stat(m.root + UploadRequestPath); err != nil {
		t.Errorf("no upload was asked for: %v", err)
	}
	if s := must.Get(ReadStatus(m.root)); s.OnlyHere == 0 || s.Stores[0].Waiting == 0 {
		t.Errorf("published: %+v", s)
	}
}

func TestEntriesAreNoOlderThanTheLastLookAtWhichAllWereSealed(t *testing.T) {
	m := newMachine(t, newBucket(t, "a"))
	m.tick()
	m.write()
	longAgo := time.Now().AddDate(-1, 0, 0)
	must.NoError(t, os.Chtimes(m.log, longAgo, longAgo))
	m.tick()
	if s := m.status(); s.OnlyHereSince.Before(s.At.Add(-sealDelay)) {
		t.Errorf("%+v", s)
	}
}

func TestChangedRecipientsApplyAtOnceAndAnotherClusterGetsNoEarlierEntry(t *testing.T) {
	m := newMachine(t)
	replaceKey := func() *age.X25519Identity {
		key := must.Get(agekey.Generate())
		m.settings.Recipients = []string{key.Recipient().String()}
		m.configure()
		return key
	}
	requireNewest := func(cluster, nodeID string, key age.Identity, entry int) {
		t.Helper()
		store := audittrail.In(m.client.Sink(), cluster)
		pieces := must.Get(store.ListSince(t.Context(), time.Time{}))
		if header, text := m.open(store, pieces[len(pieces)-1].Piece, key); header.NodeID != nodeID || text != m.written[entry] {
			t.Errorf("%s has %q of %s", cluster, text, header.NodeID)
		}
	}
	m.write()
	second := replaceKey()
	m.seal()
	requireNewest("prod", "first", second, 0)

	m.write()
	m.settings.Cluster = "other"
	m.settings.NodeID = "second"
	third := replaceKey()
	m.tick()
	m.write()
	if s := m.seal(); len(s.Heads) != 2 {
		t.Errorf("%+v", s)
	}
	requireNewest("prod", "first", second, 1)
	requireNewest("other", "second", third, 2)
}

func TestBootWithoutSettingsSealsWithTheLastOnes(t *testing.T) {
	m := newMachine(t)
	m.write()
	must.NoError(t, os.Remove(m.root+"/run/hostcheck/audit-trail.json"))
	m.restart()
	m.seal()
	m.requireAllOnce(m.client.Sink())
}

func TestNodeWithoutASnapshotBlockLeavesItsFilesToTheRotation(t *testing.T) {
	m := newMachine(t)
	directory := filepath.Dir(m.log)
	if !Manages(directory) {
		t.Error("the files of a node that seals are left to the rotation")
	}
	m.settings.Recipients = nil
	m.configure()
	m.tick()
	m.write()
	s, err := m.client.Seal(t.Context())
	if !errors.Is(err, ErrOff) || !s.OnlyHereSince.IsZero() || Manages(directory) {
		t.Errorf("%+v, %v", s, err)
	}
}

func TestClientsGetNothingButPieces(t *testing.T) {
	m := newMachine(t)
	m.write()
	m.seal()
	sink := m.client.Sink()
	for _, name := range []string{"state.json", "../audit.log", m.log} {
		if _, err := sink.Open(t.Context(), name); err == nil {
			t.Errorf("%s was opened", name)
		}
	}
	if objects, folders := must.Get(sink.List(t.Context())), must.Get(sink.Folders(t.Context())); len(objects) > 0 || !slices.Equal(folders, []string{"audit"}) {
		t.Errorf("listed %v and %v", objects, folders)
	}
}

// BenchmarkSeal includes all reads and writes, for entries of the usual size with random hashes.
func BenchmarkSeal(b *testing.B) {
	m := newMachine(b)
	var log strings.Builder
	for log.Len() < audittrail.FullSize {
		fmt.Fprintf(&log, `{"auth":{"client_token":"hmac-sha256:%x","policies":[%s"default"]},%s`, noise(64), strings.Repeat(`"some-policy",`, 60), m.entry("kv/a")[1:])
	}
	b.SetBytes(int64(log.Len()))
	for b.Loop() {
		b.StopTimer()
		m.rotate()
		m.append(m.log, log.String())
		b.StartTimer()
		m.seal()
	}
}
