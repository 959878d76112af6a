package images

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/cluster/snapshot/snapshottest"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node/lineage"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

type prod struct{ clusterdir.Provider }

func (prod) Cluster() clusterdir.Cluster { return clusterdir.Cluster{Name: "prod"} }

// listingOf shows the copies on this computer.
func listingOf(t *testing.T, v verifier) *Listing {
	l := &Listing{run: &clusterdir.Run{Dir: v.dir, Provider: prod{}, Say: func(string) {}}}
	l.add(t.Context(), l.local())
	return l
}

// misreading fails each read, or returns other bytes if it has no error.
type misreading struct {
	snapshot.File
	err error
}

func (m misreading) Open(context.Context, string) (io.ReadCloser, error) {
	return io.NopCloser(strings.NewReader("other")), m.err
}

func TestFailedReadBackSparesOnlyAnEarlierCopy(t *testing.T) {
	for name, test := range map[string]struct {
		err              error
		wasListed, stays bool
	}{
		"earlier copy": {io.ErrUnexpectedEOF, true, true},
		"new copy":     {io.ErrUnexpectedEOF, false, false},
		"damaged copy": {nil, true, false},
	} {
		store := misreading{snapshot.File{Directory: t.TempDir()}, test.err}
		c := Copy{cluster: "prod", store: store}
		must.Get(c.sum.Write([]byte("image")))
		l := &Listing{run: &clusterdir.Run{Say: func(string) {}}}
		if test.wasListed {
			l.Copies = []Copy{c}
		}
		err := l.put(t.Context(), c, store, strings.NewReader("image"))
		stays := len(must.Get(store.List(t.Context()))) > 0
		if err == nil || stays != test.stays {
			t.Errorf("%s: it stays: %t, after the error %v", name, stays, err)
		}
	}
}

func TestPruneKnowsImagesOfAnEarlierKeyByTheirRootHash(t *testing.T) {
	v := newImage(t, 16)
	must.NoError(t, listingOf(t, v).Keep(t.Context(), v.image))
	write(v, clusterdir.SigningPublicKey, must.Get(signature.PublicPEM(keyOf(2).Public())))
	leftAfter := func(ownRootHash string) int {
		listingOf(t, v).Prune(t.Context(), []string{ownRootHash}, func(clusterdir.Image) bool { return true })
		return len(listingOf(t, v).Copies)
	}
	if leftAfter("another") != 1 {
		t.Error("the image of another directory was deleted")
	}
	if leftAfter(v.image.RootHash) != 0 {
		t.Error("the directory's own image was left")
	}
}

func TestCopyLeavesTheImagesOfItsOriginal(t *testing.T) {
	v := newImage(t, 16)
	must.NoError(t, listingOf(t, v).Keep(t.Context(), v.image))
	recipient := must.Get(agekey.Generate()).Recipient().String()
	const before, original, after = "20260101T000000Z-0000000a", "20260201T000000Z-0000000b", "20260301T000000Z-0000000c"
	snapshottest.Backup{Recipient: recipient, Lineage: original}.Write(t, v.dir.Path(clusterdir.BackupsDir))
	leftBy := func(record clusterdir.Record) int {
		must.NoError(t, v.dir.UpdateRecord(func(r *clusterdir.Record) { *r = record }))
		listingOf(t, v).Prune(t.Context(), nil, func(clusterdir.Image) bool { return true })
		return len(listingOf(t, v).Copies)
	}
	for name, record := range map[string]clusterdir.Record{
		"a copy": {ClusterID: "id", Lineage: after, Ancestors: []lineage.ID{original}},
		"a copy from before the original's restore": {ClusterID: "id", Lineage: after, Ancestors: []lineage.ID{before}},
		"a copy that was destroyed and forgotten":   {},
	} {
		if leftBy(record) != 1 {
			t.Fatalf("%s has deleted the original's image", name)
		}
	}
	if leftBy(clusterdir.Record{ClusterID: "id", Lineage: original}) != 0 {
		t.Error("the original cannot delete its image")
	}
}

type bucket struct{ snapshot.File }

func (bucket) Name() string { return "s3:backups" }

func TestDamagedImageInAStoreCountsAgainOnlyWhenItIsReplaced(t *testing.T) {
	v := newImage(t, 16)
	store := bucket{snapshot.File{Directory: t.TempDir()}}
	list := func() *Listing {
		l := listingOf(t, v)
		l.add(t.Context(), store)
		l.stores = append(l.stores, store)
		return l
	}
	wanted := Wanted{Image: v.image}
	must.NoError(t, list().Keep(t.Context(), v.image))
	path := filepath.Join(store.Directory, list().Copies[0].name())
	must.NoError(t, os.WriteFile(path, make([]byte, list().Copies[0].sum.Size), 0o600))
	must.NoError(t, os.Chtimes(path, time.Time{}, time.Now().Add(-time.Hour)))

	if _, isKept := list().Kept(t.Context(), wanted); isKept {
		t.Error("the damaged image counts")
	}
	if said := list().describeLack(wanted, nil); !strings.Contains(said, "it is damaged, as a reading on") {
		t.Errorf("the damage is not remembered: %s", said)
	}
	must.NoError(t, list().Keep(t.Context(), v.image))
	if _, isKept := list().Kept(t.Context(), wanted); !isKept {
		t.Error("the new image does not count")
	}
}

func TestOnlyStatusReadsASharedImageOnce(t *testing.T) {
	for _, asStranger := range []bool{true, false} {
		v := newImage(t, 16)
		must.NoError(t, listingOf(t, v).Keep(t.Context(), v.image))
		here := listingOf(t, v)
		here.run.AsStranger = asStranger
		if _, isKept := here.Kept(t.Context(), Wanted{Image: v.image}); !isKept {
			t.Fatal("the image is not kept")
		}

		clone := &Listing{run: here.run.With(here.run.Options)}
		clone.run.Dir = clusterdir.Directory(t.TempDir())
		must.NoError(t, os.Symlink(v.dir.Path(clusterdir.BackupsDir), clone.run.Dir.Path(clusterdir.BackupsDir)))
		clone.add(t.Context(), clone.local())
		must.NoError(t, os.Truncate(v.dir.Path(clusterdir.BackupsDir+"/"+clone.Copies[0].name()), 1)) // Only a reading notices it.
		if _, isSpared := clone.Kept(t.Context(), Wanted{Image: v.image}); isSpared != asStranger {
			t.Errorf("as a stranger: %t; the second reading is spared: %t", asStranger, isSpared)
		}
	}
}
