package snapshot

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cloud/objectstore"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestNodeRereadsTheLatestBackupDailyAndReplacesADamagedOne(t *testing.T) {
	s := newSite(t)
	s.Every = 30 * day
	latest := s.backups(1)[0]
	for range 3 {
		if s.after(day) != "" {
			t.Fatal("an intact backup is replaced")
		}
		contents := ContentsOf(must.Get(s.sink.List(t.Context())))
		if got := contents.Reading(latest); !got.At.Equal(s.now) || len(contents.notes[latest]) != 1 {
			t.Errorf("at %s, the reading is %+v, and the notes are %v", s.now, got, contents.notes)
		}
	}
	s.sink.objects[latest] = strings.Repeat("x", len(s.sink.objects[latest]))
	if s.after(day) == "" || !strings.Contains(s.last.Warning, "differs") {
		t.Errorf("the damaged backup is not replaced: %+v", s.last)
	}
	if s.after(time.Hour) != "" {
		t.Error("it is replaced twice")
	}
	s.ignores(Ignored{Unverified: 1})

	delete(s.sink.objects, latest)
	s.after(time.Hour)
	if len(s.sink.objects) != 2 {
		t.Errorf("%d objects are left beside one backup and its manifest", len(s.sink.objects)-2)
	}
}

func TestNodeReplacesABackupThatHasVanished(t *testing.T) {
	for _, withManifest := range []bool{false, true} {
		s := newSite(t)
		latest := s.backups(2)[1]
		s.Every = day
		delete(s.sink.objects, latest)
		if withManifest {
			delete(s.sink.objects, latest+manifestSuffix)
			s.LastTaken = map[string]time.Time{s.sink.Name(): s.last.Taken}
		}
		if s.after(time.Minute) == "" || !strings.Contains(s.last.Warning, "vanished") {
			t.Errorf("with its manifest: %v: %+v", withManifest, s.last)
		}
	}
}

func TestRelayNeedsOnlyOneConnection(t *testing.T) {
	b := newBucket(t)
	b.Client().Transport.(*http.Transport).MaxConnsPerHost = 1
	must.NoError(t, objectstore.Put(t.Context(), b.sink(), "archive", []byte("content")))
	var sent strings.Builder
	if err := Relay(t.Context(), b.sink(), "archive", &sent); err != nil || sent.String() != "content" {
		t.Errorf("the client gets %q: %v", &sent, err)
	}
}

func TestReadingSparesOnlyALargeObjectThatHasNotChanged(t *testing.T) {
	now := time.Now().UTC().Truncate(time.Second)
	m := Manifest{Archive: "a", Verified: now}
	for name, c := range map[string]struct {
		size    int64
		written time.Duration // after its manifest
		age     time.Duration // of the reading
		want    bool
	}{
		"large":              {5 << 30, -time.Second, 2 * day, true},
		"small":              {1 << 20, -time.Second, 0, false},
		"changed":            {5 << 30, time.Second, 0, false},
		"in the same second": {5 << 30, 0, 0, false},
		"long ago":           {5 << 30, -time.Second, 4 * day, false},
	} {
		m.Verified = now.Add(-c.age)
		contents := ContentsOf([]Object{{Name: "a", Size: c.size, Modified: now.Add(c.written)}, {Name: "a.json", Modified: now}})
		if got := contents.readingOfWritten(m).Spares(c.size); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestNodeRereadsAnImageDailyAndAfterAChange(t *testing.T) {
	store := File{Directory: t.TempDir()}
	var sum ImageSum
	must.Get(sum.Write([]byte("image")))
	name := "prod.1-a." + sum.String() + ImageSuffix
	path := filepath.Join(store.Directory, name)
	now := time.Now().UTC().Truncate(time.Second)
	write := func(content string, modified time.Time) {
		must.NoError(t, objectstore.Put(t.Context(), store, name, []byte(content)))
		must.NoError(t, os.Chtimes(path, modified, modified))
	}
	expect := func(after time.Duration, isDamaged bool) {
		t.Helper()
		err := RereadImages(t.Context(), store, "prod", func() time.Time { return now.Add(after) })
		got := ContentsOf(must.Get(store.List(t.Context()))).Reading(name)
		if got.At.IsZero() || got.Damaged != isDamaged || errors.Is(err, ErrDamaged) != isDamaged {
			t.Errorf("after %s: %+v, %v", after, got, err)
		}
	}
	write("image", now)
	expect(0, false)
	write("imagE", now)
	expect(time.Hour, false)
	expect(day, true)
	write("image", now.Add(day))
	expect(day+time.Hour, false)
}
