package backups

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/cloud/apierror"
	"github.com/strongroom/strongroom/internal/cloud/objectstore"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/cluster/snapshot/snapshottest"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node/lineage"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// retainingStore is an object store that refuses to delete the archives of the second of January.
type retainingStore struct{ snapshot.File }

func (retainingStore) Name() string { return "s3:bucket" }

func (s retainingStore) Remove(ctx context.Context, name string) error {
	if strings.Contains(name, ".20260102T") && strings.HasSuffix(name, ".age") {
		return objectstore.ErrRetained
	}
	return s.File.Remove(ctx, name)
}

// failingStore answers every deletion with an HTTP status.
type failingStore struct {
	retainingStore
	status int
}

func (s failingStore) Remove(context.Context, string) error {
	return apierror.Response{Status: s.status}.Describe("grant it", "create it")
}

func TestDeletionSparesOtherClustersAndWhatIsRetained(t *testing.T) {
	store := retainingStore{snapshot.File{Directory: t.TempDir()}}
	for i, cluster := range [][2]string{{"prod", "own"}, {"prod", "own"}, {"prod", "other"}, {"test", "third"}} {
		m := snapshot.Manifest{Schema: snapshot.Schema, ClusterName: cluster[0], ClusterID: cluster[1], Verified: time.Now(),
			Archive:   fmt.Sprintf("%s.2026010%dT000000Z.00000000.snap.age", cluster[0], i+1),
			Encrypted: snapshot.Sum{Size: 1, SHA256: strings.Repeat("0", 64)}}
		path := filepath.Join(store.Directory, m.Archive)
		must.NoError(t, os.WriteFile(path, []byte("x"), 0o600))
		must.NoError(t, os.WriteFile(path+".json", must.Get(json.Marshal(m)), 0o600))
	}
	expect := func(place objectstore.Store, id string, wantEmptied bool, wantDays string) {
		t.Helper()
		isEmptied := must.Get(deleteIn(t.Context(), place, "prod", id, lineage.Of(lineage.Unnamed)))
		var days string // of each file
		for _, o := range must.Get(store.List(t.Context())) {
			days += o.Name[len("prod.2026010"):][:1]
		}
		if isEmptied != wantEmptied || days != wantDays {
			t.Errorf("with the id %q, %s is emptied: %v, and has files of the days %s, want %s", id, place.Name(), isEmptied, days, wantDays)
		}
	}
	expect(store, "", false, "11223344")
	expect(failingStore{store, http.StatusForbidden}, "own", false, "11223344")
	if _, err := deleteIn(t.Context(), failingStore{store, http.StatusServiceUnavailable}, "prod", "own", lineage.Of(lineage.Unnamed)); err == nil {
		t.Error("an outage of the store counts as a refusal")
	}
	must.NoError(t, store.Remove(t.Context(), "prod.20260101T000000Z.00000000.snap.age")) // an interrupted run
	expect(store, "own", false, "223344")
	must.NoError(t, store.Remove(t.Context(), "prod.20260103T000000Z.00000000.snap.age"))
	expect(store, "own", false, "22344")
	expect(store.File, "", true, "344")
}

func TestCopyDeletesOnlyItsOwnBackups(t *testing.T) {
	const ofCopy = "20270101T000000Z-0000000c"
	store := retainingStore{snapshot.File{Directory: t.TempDir()}}
	recipient := must.Get(agekey.Generate()).Recipient().String()
	original := snapshottest.Backup{Recipient: recipient}.Write(t, store.Directory)
	snapshottest.Backup{Recipient: recipient, Lineage: ofCopy}.Write(t, store.Directory)
	isEmptied := must.Get(deleteIn(t.Context(), store, "prod", "id", lineage.Of(ofCopy)))
	left := must.Get(store.List(t.Context()))
	if isEmptied || len(left) != 2 || left[0].Name != original.Archive {
		t.Errorf("emptied: %v, and these are left: %v", isEmptied, left)
	}
}

// cloudPlatform is a platform whose bucket is not the user's.
type cloudPlatform struct{ clusterdir.Provider }

func (cloudPlatform) Cluster() clusterdir.Cluster { return clusterdir.Cluster{Name: "prod"} }

func (cloudPlatform) Credentials(context.Context, *clusterdir.Run) ([]string, error) { return nil, nil }

func TestCopyDeletesNoAncestorsThroughALink(t *testing.T) {
	t.Chdir(t.TempDir())
	must.NoError(t, os.Mkdir("drill", 0o700))
	original := snapshottest.Backup{Recipient: must.Get(agekey.Generate()).Recipient().String()}.Write(t, "shared")
	must.NoError(t, os.Symlink("../shared", "drill/backups"))
	r := &clusterdir.Run{Dir: "drill", Provider: cloudPlatform{}}
	must.NoError(t, r.Dir.MarkBackups(t.Context()))
	must.NoError(t, r.Dir.UpdateRecord(func(record *clusterdir.Record) {
		record.ClusterID = "id"
		record.SetFamily(record.Family().Serving(lineage.New(time.Now())))
	}))
	must.Get(Delete(t.Context(), r))
	if !(snapshot.File{Directory: "shared"}).Has(original.Archive) {
		t.Error("the original's backup was deleted")
	}
}

func TestCopyDeletesNoAncestorsInItsOwnFolder(t *testing.T) {
	t.Chdir(t.TempDir())
	original := snapshottest.Backup{Recipient: must.Get(agekey.Generate()).Recipient().String()}.Write(t, "drill/backups")
	r := &clusterdir.Run{Dir: "drill", Provider: cloudPlatform{}}
	must.NoError(t, r.Dir.BecomeCopy())
	for _, id := range []string{"id", ""} { // A second run no longer knows the id.
		must.NoError(t, r.Dir.UpdateRecord(func(record *clusterdir.Record) {
			record.ClusterID = id
			record.SetFamily(record.Family().Serving(lineage.New(time.Now())))
		}))
		must.Get(Delete(t.Context(), r))
		if !(snapshot.File{Directory: "drill/backups"}).Has(original.Archive) {
			t.Fatalf("with the id %q, the original's backup was deleted", id)
		}
	}
}
