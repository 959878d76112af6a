package snapshot

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cloud/objectstore"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// testStore does everything that hostcheck does with a store. An archive has several parts of this size.
func testStore(t *testing.T, s objectstore.Bucket, part int) {
	t.Run("backup", func(t *testing.T) { testBackup(t, s, part) })
	t.Run("interrupted upload", func(t *testing.T) { testInterrupted(t, s, part) })
	t.Run("conditional write", func(t *testing.T) { testPutNew(t, s) })
	t.Run("folders", func(t *testing.T) { testFolders(t, s) })
}

func testFolders(t *testing.T, s Sink) {
	outer := s.Folder("outer")
	want := []string{"a", "b", "c"}
	for _, name := range want {
		must.NoError(t, objectstore.Put(t.Context(), outer.Folder(name), "one", nil))
		must.NoError(t, objectstore.Put(t.Context(), outer.Folder(name), "two", nil))
	}
	folders, err := outer.Folders(t.Context())
	slices.Sort(folders)
	if err != nil || !slices.Equal(folders, want) {
		t.Errorf("folders: %v, %v", folders, err)
	}
	if objects := list(t, outer); len(objects) > 0 {
		t.Errorf("the objects of folders are listed: %v", objects)
	}
	for _, name := range want {
		must.NoError(t, outer.Folder(name).Remove(t.Context(), "one"))
		if objects := list(t, outer.Folder(name)); !slices.Equal(objects, []string{"two"}) {
			t.Errorf("%s contains %v", name, objects)
		}
		must.NoError(t, outer.Folder(name).Remove(t.Context(), "two"))
	}
}

// listingPage returns two names of objects or folders after a marker, as Google and Azure list them.
func listingPage(objects map[string][]byte, prefix, delimiter, marker string) (names []string, next string) {
	for name := range objects {
		rest, hasPrefix := strings.CutPrefix(name, prefix)
		if folder, _, isNested := strings.Cut(rest, delimiter); isNested && delimiter != "" {
			name = prefix + folder + delimiter
		}
		if hasPrefix && name > marker {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	names = slices.Compact(names)
	if len(names) > 2 {
		return names[:2], names[1]
	}
	return names, ""
}

// testBackup takes archives, reads them back, and deletes the oldest.
func testBackup(t *testing.T, s objectstore.Bucket, part int) {
	source := &server{archive: largeArchive(t, 2*part+part/2), standing: []cluster.SourceState{leads()}}
	k := key(t)
	tk := taker(t, source, k, s)
	tk.Retention = Retention{For: 24 * time.Hour, Least: 1, Most: 1}
	r, err := tk.Run(t.Context(), false)
	if err != nil || r.Sinks[0].Verified.IsZero() {
		t.Fatalf("%+v, %v", r, err)
	}
	first := r.Sinks[0].Archive
	if !bytes.Equal(opened(t, s, first, k), source.archive) {
		t.Error("the backup in the store differs")
	}
	if r, err = tk.Run(t.Context(), false); err != nil || !r.Began.IsZero() {
		t.Errorf("the next run does not find it: %+v, %v", r, err)
	}
	// The time in an archive's name has seconds.
	tk.Now = func() time.Time { return time.Now().Add(time.Minute) }
	if r, err = tk.Run(t.Context(), true); err != nil || r.Sinks[0].Warning != "" || r.Sinks[0].Removed != 2 {
		t.Fatalf("%+v, %v", r, err)
	}
	second := r.Sinks[0].Archive
	if names := list(t, s); !slices.Equal(names, []string{second, second + manifestSuffix}) {
		t.Errorf("the store has %v, want %s and its manifest", names, second)
	}
	if _, err := s.Open(t.Context(), first); !errors.Is(err, ErrNotFound) {
		t.Errorf("open a deleted backup: %v", err)
	}
	if err := s.Remove(t.Context(), first); err != nil {
		t.Errorf("delete it again: %v", err)
	}
}

func testInterrupted(t *testing.T, s objectstore.Bucket, part int) {
	before := list(t, s)
	u, err := s.Create(t.Context(), "interrupted")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := u.Write(make([]byte, 2*part+1)); err != nil {
		t.Fatal(err)
	}
	if names := list(t, s); !slices.Equal(names, before) {
		t.Errorf("visible before it is complete: %v", names)
	}
	u.Abort()
	if names := list(t, s); !slices.Equal(names, before) {
		t.Errorf("visible after it was interrupted: %v", names)
	}
}

// testPutNew checks that of several concurrent writers exactly one succeeds, and that its content stays.
func testPutNew(t *testing.T, s objectstore.Bucket) {
	const writers = 8
	var winner atomic.Value
	done := make(chan error)
	for i := range writers {
		go func() {
			id := fmt.Sprint("node-", i)
			err := s.PutNew(t.Context(), "initialised-by", []byte(id))
			if err == nil {
				winner.Store(id)
			}
			done <- err
		}()
	}
	succeeded := 0
	for range writers {
		switch err := <-done; {
		case err == nil:
			succeeded++
		case !errors.Is(err, ErrExists):
			t.Error(err)
		}
	}
	if succeeded != 1 {
		t.Fatalf("%d writers succeeded", succeeded)
	}
	r, err := s.Open(t.Context(), "initialised-by")
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if b, err := io.ReadAll(r); err != nil || string(b) != winner.Load() {
		t.Errorf("%q, %v, want %q", b, err, winner.Load())
	}
}

// list returns the names in a store, sorted.
func list(t *testing.T, s Sink) []string {
	t.Helper()
	objects, err := s.List(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, o := range objects {
		names = append(names, o.Name)
	}
	slices.Sort(names)
	return names
}

// largeArchive returns an archive of at least size bytes.
func largeArchive(t *testing.T, size int) []byte {
	m := usual()
	m.state = append(m.state, entry("logical/large", string(random(size)))...)
	m.meta = fmt.Sprintf(`{"Index":38,"Term":3,"Size":%d}`, len(m.state))
	return m.bytes(t)
}

// random returns bytes that do not compress.
func random(size int) []byte {
	b := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(b)
	return b
}
