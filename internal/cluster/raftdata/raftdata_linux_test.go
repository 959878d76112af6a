package raftdata

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/testkit/benchtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
)

func do(t *testing.T, d Directory, q Request) State {
	t.Helper()
	s, err := d.Do(q)
	if err != nil {
		t.Fatalf("%s: %v", q.Step, err)
	}
	return s
}

// cutEverywhere cuts the power after the first change of a step, then after the second one, and so on, until it ends.
func cutEverywhere(t *testing.T, d Directory, q Request) State {
	t.Helper()
	cut := errors.New("the power is cut")
	for allowed := 0; ; allowed++ {
		left := allowed
		d.Reached = func(string) error {
			left--
			if left < 0 {
				return cut
			}
			return nil
		}
		s, err := d.Do(q)
		if err == nil {
			return s
		}
		if !errors.Is(err, cut) {
			t.Fatalf("%s after %d power cuts: %v", q.Step, allowed, err)
		}
	}
}

func TestStepsOnTheDataOfARealServer(t *testing.T) {
	server := nodetest.NewSingle(t)
	d := Directory{Path: server.Data, Now: time.Now}
	if s := do(t, d, Request{Step: Inspect}); s.Last.Index != 0 {
		t.Errorf("an empty directory is at %+v", s.Last)
	}
	server.Initialize()
	for i := range 40 { // so that the log needs branch and overflow pages
		policy := map[string]string{"policy": "# " + strings.Repeat("x", 2000*i)}
		if err := server.Write(t.Context(), fmt.Sprint("sys/policies/acl/p", i), server.Token, policy, nil); err != nil {
			t.Fatal(err)
		}
	}
	var told struct {
		Index uint64 `json:"raft_committed_index"`
	}
	old := []Peer{{ID: "first", Address: strings.TrimPrefix(server.ClusterAddr, "https://")}}
	eventually.Succeeds(t, "the files agree with the running server", time.Minute, func() error {
		err := server.Read(t.Context(), "sys/leader", nil, &told)
		if s := do(t, d, Request{Step: Inspect}); s.Last.Index != told.Index || s.Last.Term < 2 || !slices.Equal(s.Members, old) {
			return fmt.Errorf("the files say %+v, and the server %d (%v)", s, told.Index, err)
		}
		return nil
	})
	server.ClusterAddr = fmt.Sprint("https://127.0.0.3:", porttest.Reserve(t))
	moved := Request{Step: Recover, Peers: []Peer{{ID: "first", Address: strings.TrimPrefix(server.ClusterAddr, "https://")}}}
	for _, q := range []Request{moved, {Step: Undo}, {Step: Destroy}} {
		if _, err := d.Do(q); err == nil || !strings.Contains(err.Error(), "still running") {
			t.Fatalf("%s beside a running server: %v", q.Step, err)
		}
	}
	server.Stop(os.Kill)

	do(t, d, Request{Step: Recover, Peers: []Peer{moved.Peers[0], {ID: "second", Address: "127.0.0.4:1", NonVoter: true}}})
	if s := do(t, d, Request{Step: Inspect}); s.Member("second").NonVoter {
		t.Errorf("peers.json contains a non-voter, which the server rejects: %+v", s)
	}
	if s := do(t, d, moved); len(s.Copies) != 1 || !s.Pending || !slices.Equal(s.Members, moved.Peers) {
		t.Errorf("after two recoveries: %+v", s)
	}
	server.Start()
	server.RequireProof()
	if s := do(t, d, Request{Step: Inspect}); s.Pending || !slices.Equal(s.Members, moved.Peers) {
		t.Errorf("after the server has started: %+v", s)
	}
	server.Stop(os.Kill)
	recovered := do(t, d, Request{Step: Inspect})
	if at, parted := recovered.PartedFrom("second"); !parted || at != recovered.Copies[0].Last {
		t.Errorf("the data does not record where it has left the second member out: %+v", recovered)
	}
	undone := cutEverywhere(t, d, Request{Step: Undo})
	if !slices.Equal(undone.Members, old) || undone.Last.Index < told.Index || len(undone.Copies) != 2 {
		t.Fatalf("after the return to the copy: %+v", undone)
	}
	if s := do(t, d, Request{Step: Undo, Copy: undone.Copies[1].Name}); s.Last != recovered.Last {
		t.Errorf("the return from the copy has led to %+v, want %+v", s.Last, recovered.Last)
	}

	if s := cutEverywhere(t, d, Request{Step: SetAside}); s.Last.Index != 0 || s.Copies[len(s.Copies)-1].Last != recovered.Last {
		t.Fatalf("after the data was set aside: %+v", s)
	}
	server.NodeID = "reset" // The copy must also work with the id that the node has after a reset.
	do(t, d, Request{Step: Undo})
	do(t, d, Request{Step: Recover, Peers: []Peer{{ID: server.NodeID, Address: moved.Peers[0].Address}}})
	server.Start()
	server.RequireProof()
	server.Stop(os.Kill)
	if s := do(t, d, Request{Step: Discard}); len(s.Copies) != 0 || s.Last.Index == 0 {
		t.Errorf("after the copies were deleted: %+v", s)
	}

	t.Run("a copy that does not fit changes nothing", func(t *testing.T) {
		small := Directory{Path: t.TempDir(), Now: time.Now}
		script := `mount -t tmpfs -o size=80m none "$0" && cp -r "$1"/. "$0"`
		t.Cleanup(func() { _ = exec.Command("umount", small.Path).Run() })
		if out, err := exec.Command("sh", "-c", script, small.Path, d.Path).CombinedOutput(); err != nil {
			t.Fatalf("%v (the test needs root): %s", err, out)
		}
		if _, err := small.Do(moved); err == nil || !strings.Contains(hints.Render(err), "--no-copy") || do(t, small, Request{Step: Inspect}).Pending {
			t.Errorf("got %v", err)
		}
		if s := do(t, small, Request{Step: Inspect}); s.NoRoom == "" {
			t.Errorf("a survey does not show the lack of room: %+v", s)
		}
		if s := do(t, small, Request{Step: Recover, Peers: moved.Peers, NoCopy: true}); !s.Pending || len(s.Copies) > 0 {
			t.Errorf("without a copy: %+v", s)
		}
	})

	if err := os.WriteFile(d.path(logFile), bytes.Repeat([]byte("damage"), 9000), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := d.Do(moved); err == nil || !strings.Contains(err.Error(), "raft.db: the file is damaged") {
		t.Errorf("with a damaged log: %v", err)
	}
	if s := do(t, d, Request{Step: Destroy}); s.Last.Index != 0 {
		t.Errorf("after the destruction: %+v", s)
	}
}

func TestLaterTermIsMoreRecentThanLongerLog(t *testing.T) {
	if (Position{Term: 6, Index: 98}).Compare(Position{Term: 5, Index: 100}) <= 0 {
		t.Error("the longer log of a deposed leader counts as more recent")
	}
}

// database returns a database whose bucket "logs" has entries up to an index, each of term 7.
func database(last int) []byte {
	leaf := func(id uint64, pairs ...[]byte) []byte {
		page := little.AppendUint16(little.AppendUint16(little.AppendUint64(nil, id), leafPage), uint16(len(pairs)/2))
		page = little.AppendUint32(page, 0)
		var data []byte
		for i := 0; i < len(pairs); i += 2 {
			for _, field := range []int{0, (len(pairs)-i)/2*elementSize + len(data), len(pairs[i]), len(pairs[i+1])} {
				page = little.AppendUint32(page, uint32(field))
			}
			data = slices.Concat(data, pairs[i], pairs[i+1])
		}
		return append(page, data...)
	}
	var entries [][]byte
	for i := range last {
		entries = append(entries, binary.BigEndian.AppendUint64(nil, uint64(i+1)), []byte("\x82\xa4Data\xc4\x01x\xa4Term\x07"))
	}
	const size = 512
	file := make([]byte, 2*size)
	file = append(file, leaf(2, []byte("logs"), append(make([]byte, 16), leaf(0, entries...)...))...)
	file = append(file, make([]byte, size-len(file)%size)...)
	little.PutUint32(file[2*size+12:], uint32(len(file)/size-3))
	meta, sum := file[pageHeader:], fnv.New64a()
	little.PutUint32(meta, boltMagic)
	little.PutUint32(meta[8:], size)
	little.PutUint64(meta[16:], 2)
	sum.Write(meta[:56])
	little.PutUint64(meta[56:], sum.Sum64())
	return file
}

func FuzzDatabase(f *testing.F) {
	var s State
	if err := readDatabase(bytes.NewReader(database(3)), &s, readLog); err != nil || s.Last != (Position{7, 3}) {
		f.Fatalf("the seed is at %+v: %v", s.Last, err)
	}
	f.Add(database(3))
	f.Fuzz(func(_ *testing.T, file []byte) {
		_ = readDatabase(bytes.NewReader(file), new(State), readLog)
		_ = readDatabase(bytes.NewReader(file), new(State), readApplied)
		termOf(file)
		parseMessage(file)
	})
}

func BenchmarkDatabase(b *testing.B) {
	benchtest.Growth(b, "read %d entries in a page of the Raft log", 100, func(b *testing.B, size int) func() {
		file := bytes.NewReader(database(size))
		return func() {
			if err := readDatabase(file, new(State), readLog); err != nil {
				b.Fatal(err)
			}
		}
	})
}

func TestDataThatLacksItsLogIsSetAsideToo(t *testing.T) {
	d := Directory{Path: t.TempDir(), Now: time.Now}
	if err := os.WriteFile(d.path(appliedFile), []byte("all secrets"), 0o600); err != nil {
		t.Fatal(err)
	}
	do(t, d, Request{Step: SetAside})
	if kept, _ := filepath.Glob(d.path(copiesDirectory, "*", appliedFile)); len(kept) != 1 {
		t.Errorf("the copies are %q", kept)
	}
}

func TestUndoWithoutRoomLeavesTheDataInPlace(t *testing.T) {
	d := Directory{Path: t.TempDir(), Now: time.Now}
	const name, tooLarge = "20260102T030405.000Z", 1 << 42
	for file, size := range map[string]int64{
		d.path(appliedFile): 1, d.path(copiesDirectory, name, appliedFile): tooLarge, d.path(copiesDirectory, name, filepath.Base(logFile)): 1,
	} {
		err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, nil, 0o600), os.Truncate(file, size))
		if err != nil {
			t.Fatal(err)
		}
	}
	d.Reached = func(point string) error { return errors.New("it has " + point) }
	if _, err := d.Do(Request{Step: Undo}); err == nil || !strings.Contains(err.Error(), "no room") {
		t.Errorf("got %v", err)
	}
}

func TestUndoForgetsTheKeysThatWereSeenSinceTheCopy(t *testing.T) {
	d := Directory{Path: t.TempDir(), Now: time.Now}
	kept := d.path(copiesDirectory, "20260102T030405.000Z")
	for _, file := range []string{d.path(SeenKeysFile), filepath.Join(kept, appliedFile), filepath.Join(kept, filepath.Base(logFile))} {
		if err := errors.Join(os.MkdirAll(kept, 0o700), os.WriteFile(file, nil, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	if err := d.undo("", true); err != nil || exists(d.path(SeenKeysFile)) {
		t.Errorf("the return has kept the record of the keys, or has failed: %v", err)
	}
}
