package audittrail

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cloud/objectstore"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node/lineage"
)

// fill stores one piece for each of some days after noon.
func fill(t *testing.T, s Store, w *Writer, days ...int) {
	t.Helper()
	for _, n := range days {
		sealed := seal(t, w, entry(noon.AddDate(0, 0, n), "a"))
		if err := s.Put(t.Context(), sealed.Piece, sealed.Content); err != nil {
			t.Fatal(err)
		}
	}
}

func daysIn(t *testing.T, s Store, since time.Time) []int {
	t.Helper()
	pieces, err := s.ListSince(t.Context(), since)
	if err != nil {
		t.Fatal(err)
	}
	var days []int
	for _, listed := range pieces {
		days = append(days, int(listed.Piece.First.Sub(noon)/day))
	}
	return days
}

func TestStoreListsOnlyItsClustersPiecesOfTheMonthsAskedFor(t *testing.T) {
	backups := snapshot.File{Directory: t.TempDir()}
	store := In(backups, "prod")
	w, _ := newWriter(t)
	fill(t, store, &w, 40, -10, 0, 1)
	fill(t, In(backups, "test"), &w, 2)
	if err := os.WriteFile(filepath.Join(backups.Directory, "audit/prod/2027-01/.DS_Store"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if got := daysIn(t, store, time.Time{}); !slices.Equal(got, []int{-10, 0, 1, 40}) {
		t.Errorf("all: %v", got)
	}
	if got := daysIn(t, store, noon.AddDate(0, 0, 5)); !slices.Equal(got, []int{0, 1, 40}) {
		t.Errorf("from January on: %v", got)
	}
}

func TestStoreNeitherTakesNorReturnsADamagedPiece(t *testing.T) {
	directory := t.TempDir()
	store := In(snapshot.File{Directory: directory}, "prod")
	w, _ := newWriter(t)
	s := seal(t, &w, entry(noon, "a"))
	if err := store.Put(t.Context(), s.Piece, s.Content[1:]); !errors.Is(err, ErrDamaged) {
		t.Errorf("Put: %v", err)
	}
	if _, err := store.Get(t.Context(), s.Piece); !errors.Is(err, objectstore.ErrNotFound) {
		t.Errorf("Get of a missing piece: %v", err)
	}
	fill(t, store, &w, 0)
	if err := os.Truncate(filepath.Join(directory, "audit/prod/2027-01", w.Head.Name()), 100); err != nil {
		t.Fatal(err)
	}
	if _, err := store.Get(t.Context(), w.Head); !errors.Is(err, ErrDamaged) {
		t.Errorf("Get of a truncated piece: %v", err)
	}
}

func TestExpiryCountsOnlyDaysWithPieces(t *testing.T) {
	for name, c := range map[string]struct {
		days, want []int
		today      int
	}{
		"every day":             {days: []int{-6, -5, -4, -3, -2, -1, 0}, want: []int{-3, -2, -1, 0}},
		"a clock that is ahead": {days: []int{-4, -3, -2, -1, 0, 3650}, today: 3650, want: []int{-2, -1, 0, 3650}},
		"pieces of the future":  {days: []int{-3, 0, 10, 11, 12, 13, 14}, want: []int{-3, 0, 10, 11, 12, 13, 14}},
	} {
		store := In(snapshot.File{Directory: t.TempDir()}, "prod")
		w, _ := newWriter(t)
		fill(t, store, &w, c.days...)
		removed, err := store.Expire(t.Context(), lineage.Unnamed, noon.AddDate(0, 0, c.today), 3*day)
		if got := daysIn(t, store, time.Time{}); err != nil || !slices.Equal(got, c.want) || removed != len(c.days)-len(c.want) {
			t.Errorf("%s: removed %d, and kept %v, want %v: %v", name, removed, got, c.want, err)
		}
	}
}

func TestExpiryLeavesAnotherLineageAlone(t *testing.T) {
	const own = "20270101T000000Z-0000000c"
	for name, c := range map[string]struct{ others, ownDays, want []int }{
		"an original that runs":   {[]int{-900, -1}, []int{-5, -4, -3, -2, 0}, []int{-900, -4, -3, -2, -1, 0}},
		"an original that is off": {[]int{-900, -800}, []int{-3, -2, -1, 0}, []int{-900, -800, -3, -2, -1, 0}},
	} {
		store := In(snapshot.File{Directory: t.TempDir()}, "prod")
		other, _ := newWriter(t)
		fill(t, store, &other, c.others...)
		w, _ := newWriter(t)
		w.Lineage = own
		fill(t, store, &w, c.ownDays...)
		_, err := store.Expire(t.Context(), own, noon, 3*day)
		if got := daysIn(t, store, time.Time{}); err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%s: kept %v, want %v: %v", name, got, c.want, err)
		}
	}
}

func TestNothingExpiresWithoutARetention(t *testing.T) {
	store := In(snapshot.File{Directory: t.TempDir()}, "prod")
	w, _ := newWriter(t)
	fill(t, store, &w, -3, -2, -1, 0)
	if removed, err := store.Expire(t.Context(), lineage.Unnamed, noon, 0); removed > 0 || err != nil {
		t.Errorf("removed %d: %v", removed, err)
	}
}

func TestAgeAndZstdReadAPiece(t *testing.T) {
	directory := t.TempDir()
	w, identity := newWriter(t)
	fill(t, In(snapshot.File{Directory: directory}, "prod"), &w, 0, 1)
	if err := os.WriteFile(filepath.Join(directory, "key.txt"), []byte(identity.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	read := exec.Command("sh", "-c", `for piece in audit/prod/*/*; do age -d -i key.txt "$piece"; done | zstd -d`)
	read.Dir = directory
	got, err := read.CombinedOutput()
	if want := entry(noon, "a") + entry(noon.AddDate(0, 0, 1), "a"); err != nil || string(got) != want {
		t.Errorf("%v: %s", err, got)
	}
}
