package snapshot

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"filippo.io/age"
	"github.com/google/go-cmp/cmp"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// server is a source that a test makes.
type server struct {
	mu       sync.Mutex
	archive  []byte
	standing []cluster.SourceState // one for each question; the last one stays
	open     func() (io.ReadCloser, error)
}

func (s *server) State(context.Context) (cluster.SourceState, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.standing[0]
	if len(s.standing) > 1 {
		s.standing = s.standing[1:]
	}
	return now, nil
}

func (s *server) Open(context.Context) (io.ReadCloser, error) {
	if s.open != nil {
		return s.open()
	}
	return io.NopCloser(bytes.NewReader(s.archive)), nil
}

func leads() cluster.SourceState {
	return cluster.SourceState{Unsealed: true, Active: true, Since: "then", Version: "1.21.1", ClusterID: "c1"}
}

// key makes an identity for a test.
func key(t testing.TB) *age.X25519Identity {
	t.Helper()
	k, err := agekey.Generate()
	if err != nil {
		t.Fatal(err)
	}
	return k
}

func taker(t testing.TB, source Source, k *age.X25519Identity, sinks ...Sink) *Taker {
	t.Helper()
	return &Taker{Options{
		Source: source, Sinks: sinks, Recipients: []string{k.Recipient().String()}, Every: time.Hour,
		Retention: Retention{For: 24 * time.Hour, Least: 2}, ClusterName: "prod", NodeID: "n1", Server: "vault",
		Now: time.Now, Log: slog.New(slog.DiscardHandler),
	}}
}

// opened decrypts what a sink has.
func opened(t testing.TB, s Sink, archive string, k age.Identity) []byte {
	t.Helper()
	r, err := s.Open(t.Context(), archive)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	plain, err := age.Decrypt(r, k)
	if err != nil {
		t.Fatal(err)
	}
	b, err := io.ReadAll(plain)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// empty says that a sink has nothing that counts, and nothing that is half there.
func empty(t testing.TB, s Sink) {
	t.Helper()
	objects, err := s.List(t.Context())
	if err != nil || len(objects) > 0 {
		t.Errorf("%s has %v, %v", s.Name(), objects, err)
	}
	if f, ok := s.(File); ok {
		if left, err := os.ReadDir(f.Directory); err == nil && len(left) > 0 {
			t.Errorf("left behind: %v", left)
		}
	}
}

func TestRun(t *testing.T) {
	k, sink := key(t), File{Directory: t.TempDir()}
	source := &server{archive: usual().bytes(t), standing: []cluster.SourceState{leads()}}
	tk := taker(t, source, k, sink)
	r, err := tk.Run(t.Context(), false)
	if err != nil || !r.Active || len(r.Sinks) != 1 || r.Sinks[0].Error != "" || r.Sinks[0].Verified.IsZero() {
		t.Fatalf("%+v, %v", r, err)
	}
	if !bytes.Equal(opened(t, sink, r.Sinks[0].Archive, k), source.archive) {
		t.Error("the sink has something else")
	}
	text, err := os.ReadFile(filepath.Join(sink.Directory, r.Sinks[0].Archive+".json"))
	if err != nil {
		t.Fatal(err)
	}
	m, err := ParseManifest(text, r.Sinks[0].Archive)
	if err != nil || m.Content.KeyID != "transit/v1" || m.Content.Seal != "transit" || m.ClusterID != "c1" || m.Version != "1.21.1" || m.Snapshot.Size != int64(len(source.archive)) ||
		len(m.Recipients) != 1 || m.Recipients[0] != Fingerprint(k.Recipient().String()) {
		t.Errorf("%s, %v", text, err)
	}
	if bytes.Contains(text, []byte("AGE-SECRET")) {
		t.Error("the manifest has a private key")
	}
	// Not due, then due, then told to.
	again, err := tk.Run(t.Context(), false)
	if err != nil || !again.Began.IsZero() || again.Sinks[0].Archive != r.Sinks[0].Archive {
		t.Errorf("%+v, %v", again, err)
	}
	tk.Now = func() time.Time { return time.Now().Add(2 * time.Hour) }
	if again, err = tk.Run(t.Context(), false); err != nil || again.Sinks[0].Archive == r.Sinks[0].Archive {
		t.Errorf("%+v, %v", again, err)
	}
	if again, err = tk.Run(t.Context(), true); err != nil || again.Began.IsZero() {
		t.Errorf("%+v, %v", again, err)
	}
}

func TestStandbyDoesNothing(t *testing.T) {
	sink := File{Directory: t.TempDir()}
	for _, s := range []cluster.SourceState{{Unsealed: true}, {Active: true}} {
		r, err := taker(t, &server{standing: []cluster.SourceState{s}}, key(t), sink).Run(t.Context(), true)
		if err != nil || r.Active || len(r.Sinks) > 0 {
			t.Errorf("%+v: %+v, %v", s, r, err)
		}
	}
	empty(t, sink)
}

// stopped is a server that does not run.
type stopped struct{ *server }

func (stopped) State(context.Context) (cluster.SourceState, error) {
	return cluster.SourceState{}, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
}

func TestStoppedServerFailsOnlyABackupThatWasAskedFor(t *testing.T) {
	for _, isAskedFor := range []bool{false, true} {
		run := taker(t, &server{}, key(t), File{Directory: t.TempDir()})
		run.Source = stopped{}
		r, err := run.Run(t.Context(), isAskedFor)
		if r.Active || (err != nil) != isAskedFor {
			t.Errorf("asked for: %t: %+v, %v", isAskedFor, r, err)
		}
	}
}

// What is no whole snapshot of one leader is no backup, and nothing of it stays.
func TestNeverCounted(t *testing.T) {
	whole := usual().bytes(t)
	broken := errors.New("connection reset by peer")
	restored, other := leads(), leads()
	restored.ClusterID, other.Active = "c2", false
	for reason, source := range map[string]*server{
		"the download of the snapshot was interrupted: connection": {open: func() (io.ReadCloser, error) {
			return io.NopCloser(io.MultiReader(bytes.NewReader(whole[:len(whole)/2]), failing{broken})), nil
		}},
		"truncated":                   {archive: whole[:len(whole)-5]},
		"invalid snapshot":            {archive: []byte(strings.Repeat("no", 100_000))},
		"unexpected data after":       {archive: append(whole[:len(whole):len(whole)], whole...)},
		"the active node has changed": {archive: whole, standing: []cluster.SourceState{leads(), restored}},
		"changed during the snapshot": {archive: whole, standing: []cluster.SourceState{leads(), other}},
		"cannot take a snapshot":      {open: func() (io.ReadCloser, error) { return nil, errors.New("HTTP status 403") }},
	} {
		if source.standing == nil {
			source.standing = []cluster.SourceState{leads()}
		}
		sink := File{Directory: filepath.Join(t.TempDir(), "made")}
		r, err := taker(t, source, key(t), sink).Run(t.Context(), false)
		if err == nil || !strings.Contains(hints.Render(err), reason) || !r.Sinks[0].Taken.IsZero() || r.Sinks[0].Error == "" {
			t.Errorf("%s: %+v, %v", reason, r, err)
		}
		empty(t, sink)
	}
}

type failing struct{ err error }

func (f failing) Read([]byte) (int, error) { return 0, f.err }

// trouble is a sink in which something goes wrong.
type trouble struct {
	File
	room   int // bytes of an archive that fit; 0: all
	commit error
	open   func([]byte) []byte // what it gives out of an archive
}

type troubled struct {
	Upload
	t    *trouble
	left int
}

func (s *trouble) Name() string { return "trouble" }

func (s *trouble) Create(ctx context.Context, name string) (Upload, error) {
	u, err := s.File.Create(ctx, name)
	return &troubled{u, s, s.room}, err
}

func (u *troubled) Write(p []byte) (int, error) {
	if u.t.room > 0 {
		if u.left -= len(p); u.left < 0 {
			return 0, syscall.ENOSPC
		}
	}
	return u.Upload.Write(p)
}

func (u *troubled) Commit() error {
	if u.t.commit != nil {
		return u.t.commit
	}
	return u.Upload.Commit()
}

func (s *trouble) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	r, err := s.File.Open(ctx, name)
	if err != nil || s.open == nil || !strings.HasSuffix(name, archiveSuffix) {
		return r, err
	}
	defer r.Close()
	b, err := io.ReadAll(r)
	return io.NopCloser(bytes.NewReader(s.open(b))), err
}

// A sink that fails is told, costs the others nothing, and has its turn again in the next run; the others do not.
func TestOneSinkFails(t *testing.T) {
	for reason, bad := range map[string]*trouble{
		"no space left on device":                 {room: 300},
		"quota exceeded":                          {commit: errors.New("quota exceeded")},
		"read back differs from the one written":  {open: func(b []byte) []byte { b[len(b)-1] ^= 1; return b }},
		"read back differs from the one written ": {open: func(b []byte) []byte { return b[:len(b)/2] }},
	} {
		k, good := key(t), File{Directory: t.TempDir()}
		bad.File = File{Directory: t.TempDir()}
		tk := taker(t, &server{archive: usual().bytes(t), standing: []cluster.SourceState{leads()}}, k, bad, good)
		r, err := tk.Run(t.Context(), false)
		if err == nil || !strings.Contains(hints.Render(err), strings.TrimSpace(reason)) || r.Sinks[0].Error == "" || !r.Sinks[0].Taken.IsZero() || r.Sinks[1].Error != "" || r.Sinks[1].Taken.IsZero() {
			t.Errorf("%s: %+v, %v", reason, r, err)
		}
		opened(t, good, r.Sinks[1].Archive, k)
		first := r.Sinks[1].Archive

		*bad = trouble{File: bad.File} // somebody has mended it
		r, err = tk.Run(t.Context(), false)
		if err != nil || r.Sinks[0].Taken.IsZero() || r.Sinks[1].Archive != first {
			t.Errorf("%s, mended: %+v, %v", reason, r, err)
		}
		opened(t, bad.File, r.Sinks[0].Archive, k)
	}
}

// A disk that is really full.
func TestFullDisk(t *testing.T) {
	directory := t.TempDir()
	if err := syscall.Mount("tmpfs", directory, "tmpfs", 0, "size=16k"); err != nil {
		t.Skipf("SKIPPED, NOTHING WAS PROVEN: needs root: %v", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(directory, syscall.MNT_DETACH) })
	sink := File{Directory: directory}
	m := usual()
	random := make([]byte, 100_000) // of which compression makes no less
	for i, x := 0, uint32(1); i < len(random); i++ {
		x = x*1664525 + 1013904223
		random[i] = byte(x >> 24)
	}
	m.setState(append(m.state, entry("logical/random", string(random))...))
	source := &server{archive: m.bytes(t), standing: []cluster.SourceState{leads()}}
	tk := taker(t, source, key(t), sink)
	r, err := tk.Run(t.Context(), false)
	if err == nil || !strings.Contains(r.Sinks[0].Error, "no space left on device") {
		t.Errorf("%+v, %v", r, err)
	}
	empty(t, sink)
	if err := syscall.Mount("tmpfs", directory, "tmpfs", syscall.MS_REMOUNT, "size=1m"); err != nil {
		t.Fatal(err)
	}
	if r, err = tk.Run(t.Context(), false); err != nil || r.Sinks[0].Taken.IsZero() {
		t.Errorf("with room: %+v, %v", r, err)
	}
}

func TestPruneByCount(t *testing.T) {
	sink := File{Directory: t.TempDir()}
	tk := taker(t, &server{archive: usual().bytes(t), standing: []cluster.SourceState{leads()}}, key(t), sink)
	tk.Retention = Retention{For: 1000 * time.Hour, Least: 1, Most: 3}
	start := time.Now()
	for i := range 5 {
		tk.Now = func() time.Time { return start.Add(time.Duration(i) * time.Hour) }
		if _, err := tk.Run(t.Context(), true); err != nil {
			t.Fatal(err)
		}
	}
	objects, err := sink.List(t.Context())
	if err != nil || len(objects) != 6 {
		t.Errorf("%v, %v", objects, err)
	}
}

// retaining is a store that does not delete archives yet.
type retaining struct{ File }

func (r retaining) Remove(ctx context.Context, name string) error {
	if !strings.HasSuffix(name, manifestSuffix) {
		return ErrRetained
	}
	return r.File.Remove(ctx, name)
}

// An archive that cannot be deleted keeps its manifest, so it still counts as a backup.
func TestPruneRetained(t *testing.T) {
	sink := retaining{File{Directory: t.TempDir()}}
	tk := taker(t, &server{archive: usual().bytes(t), standing: []cluster.SourceState{leads()}}, key(t), sink)
	tk.Retention = Retention{For: time.Hour, Least: 1, Most: 1}
	for i := range 2 {
		tk.Now = func() time.Time { return time.Now().Add(time.Duration(i) * time.Minute) }
		r, err := tk.Run(t.Context(), true)
		if err != nil || (r.Sinks[0].Warning != "") != (i == 1) {
			t.Errorf("snapshot %d: %+v, %v", i+1, r, err)
		}
	}
	if objects, err := sink.List(t.Context()); err != nil || len(objects) != 4 {
		t.Errorf("%v, %v, want two backups with their manifests", objects, err)
	}
}

func TestResultFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "snapshot.json")
	if r, err := ReadResult(path); r != nil || err != nil {
		t.Errorf("%v, %v", r, err)
	}
	full := Result{At: time.Now().UTC(), Active: true, Sinks: []SinkResult{{Sink: "file:/x", Archive: "a", Bytes: 7}}}
	if err := WriteResult(path, full); err != nil {
		t.Fatal(err)
	}
	if err := WriteResult(path, Result{At: time.Now().UTC()}); err != nil {
		t.Fatal(err)
	}
	r, err := ReadResult(path)
	if err != nil || r.Active || len(r.Sinks) != 1 || r.Sinks[0].Bytes != 7 {
		b, _ := json.Marshal(r)
		t.Errorf("%s, %v", b, err)
	}
}

// A sink that cannot be listed keeps the date of its last backup, so that the alert sees it grow old. A date in the future is not kept.
func TestResultFileKeepsKnownDatesButNoFutureOnes(t *testing.T) {
	path, now := filepath.Join(t.TempDir(), "snapshot.json"), time.Now().UTC()
	past, future := now.Add(-time.Hour), now.Add(year)
	for _, r := range []Result{
		{At: future, Active: true, Sinks: []SinkResult{
			{Sink: "away", Archive: "a", Taken: past, Verified: past},
			{Sink: "ahead", Archive: "b", Taken: future, Verified: future, Restored: future},
			{Sink: "emptied", Archive: "c", Taken: past, Verified: past},
			{Sink: "busy", Archive: "d", Taken: past, Verified: past, Error: "full"},
		}},
		{At: now, Active: true, Sinks: []SinkResult{
			{Sink: "away", Error: "no route"}, {Sink: "ahead", Error: "no route"}, {Sink: "emptied", Error: "full", Ignored: &Ignored{}}, {Sink: "busy", pending: true},
		}},
	} {
		if err := WriteResult(path, r); err != nil {
			t.Fatal(err)
		}
	}
	got, err := ReadResult(path)
	if err != nil {
		t.Fatal(err)
	}
	want := []SinkResult{
		{Sink: "away", Archive: "a", Taken: past, Verified: past, Error: "no route"},
		{Sink: "ahead", Error: "no route"},
		{Sink: "emptied", Error: "full", Ignored: &Ignored{}},
		{Sink: "busy", Archive: "d", Taken: past, Verified: past, Error: "full"},
	}
	if d := cmp.Diff(want, got.Sinks, cmp.AllowUnexported(SinkResult{})); d != "" {
		t.Error(d)
	}
}

func TestArchivesOfOneSecondHaveDifferentNames(t *testing.T) {
	now := time.Now()
	seen := map[string]bool{}
	for range 5000 {
		archive := name("prod", "c1", now)
		if seen[archive] {
			t.Fatalf("%s would be overwritten", archive)
		}
		must.NoError(t, CheckName(archive))
		seen[archive] = true
	}
}
