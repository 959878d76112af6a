package snapshot

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/node/lineage"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const ofCopy = "20260301T000000Z-0000000c"

func TestCopyNeitherCountsNorThinsOutTheBackupsOfTheOriginal(t *testing.T) {
	s := newSite(t)
	originals := s.backups(6)
	s.Lineage = ofCopy
	s.Retention = Retention{For: time.Hour, Least: 1, Most: 1}
	first := s.after(time.Minute)
	if first == "" {
		t.Fatal("the copy counts the original's backup as its own")
	}
	last := s.backups(20)[19]
	s.has(originals...)
	s.lacks(first)
	s.ignores(Ignored{OtherLineage: len(originals)})

	s.Lineage = lineage.Unnamed
	if s.after(time.Minute) == "" {
		t.Error("the original counts the copy's backup as its own")
	}
	s.has(last)
}

func TestBackupsOfAnotherLineageStayHoweverLongItIsSilent(t *testing.T) {
	s := newSite(t)
	s.Every = 30 * day
	archived := s.backups(2)
	s.Lineage = ofCopy
	s.backups(40)
	s.has(archived...)
}

func TestNewestIsThatOfTheFamily(t *testing.T) {
	s := newSite(t)
	folder := File{Directory: t.TempDir()}
	s.Sinks = []Sink{folder}
	original := s.backups(2)[1]
	s.Lineage = ofCopy
	copied := s.backups(3)[2]
	for want, family := range map[string]*lineage.Family{original: lineage.Of(lineage.Unnamed), copied: lineage.Of(ofCopy)} {
		if got := must.Get(NewestOf(folder.Directory, family)); filepath.Base(got) != want {
			t.Errorf("the lineage %q gets %s, want %s", family.Own, got, want)
		}
	}
	must.NoError(t, folder.Remove(t.Context(), original))
	if got := must.Get(NewestOf(folder.Directory, lineage.Of(lineage.Unnamed).Restoring(lineage.Unnamed))); filepath.Base(got) == copied {
		t.Error("a restore falls back to the copy's backup")
	}
}
