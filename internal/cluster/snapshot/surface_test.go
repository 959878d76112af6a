package snapshot

import (
	"maps"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/conventions/surface"
)

// Snapshots are restored years later: an old archive is found in its sink, decrypted and verified. Package rehearse restores the same one.
func TestOldArchive(t *testing.T) {
	dir := surface.Directory(t, "node")
	sink := File{Directory: filepath.Join(dir, "snapshots")}
	clusters, err := Clusters(t.Context(), sink, "test")
	if err != nil || len(clusters) != 1 {
		t.Fatalf("clusters %v, %v", clusters, err)
	}
	v, err := newShelf(sink, "test", slices.Collect(maps.Keys(clusters))[0]).survey(t.Context(), time.Now)
	if err != nil || len(v.own) != 1 || len(v.orphans) > 0 {
		t.Fatalf("%+v, %v", v, err)
	}
	m := v.own[0].Manifest
	surface.Whole(t, "node/snapshots/"+m.Archive+manifestSuffix, m)
	path, err := Newest(sink.Directory)
	if err != nil {
		t.Fatal(err)
	}
	identities, err := ReadIdentities(filepath.Join(dir, "age-identity.txt"))
	if err != nil {
		t.Fatal(err)
	}
	got, err := CheckFile(path, identities)
	if err != nil || got.Content == nil || *got.Content != m.Content || got.Content.Entries == 0 || got.Manifest == nil {
		t.Errorf("%s: %+v, %v", path, got, err)
	}
}
