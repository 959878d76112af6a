package outbox

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cloud/objectstore"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// bucket is an object store that can be down.
type bucket struct {
	objectstore.Store
	name   string
	isDown *atomic.Bool
}

func newBucket(t testing.TB, name string) bucket {
	return bucket{snapshot.File{Directory: t.TempDir()}, "s3:" + name, new(atomic.Bool)}
}

func (b bucket) Name() string { return b.name }

func (b bucket) Folder(name string) objectstore.Store {
	return bucket{b.Store.Folder(name), b.name, b.isDown}
}

func (b bucket) Create(ctx context.Context, name string) (objectstore.Upload, error) {
	if b.isDown.Load() {
		return nil, errors.New("connection refused")
	}
	return b.Store.Create(ctx, name)
}

func (m *machine) upload(stores ...objectstore.Store) error {
	return m.client.Upload(m.t.Context(), stores)
}

func TestEachStoreGetsAllPiecesDespiteAnOutage(t *testing.T) {
	steady, flaky := newBucket(t, "steady"), newBucket(t, "flaky")
	m := newMachine(t, steady, flaky)
	flaky.isDown.Store(true)
	for range 3 {
		m.write()
		m.seal()
		if err := m.upload(steady, flaky); err == nil || !strings.Contains(err.Error(), "s3:flaky") {
			t.Errorf("got %v", err)
		}
	}
	m.requireAllOnce(steady)
	if s := m.status(); !s.OnlyHereSince.IsZero() || s.Stores[1].Waiting != 3 || s.Stores[1].Error == "" || s.Stores[0].Error != "" {
		t.Errorf("during the outage: %+v", s)
	}
	m.restart()
	flaky.isDown.Store(false)
	must.NoError(t, m.upload(steady, flaky))
	m.requireAllOnce(flaky)
	if s := m.status(); s.waitsForUpload() || s.Stores[1].Error != "" {
		t.Errorf("after the outage: %+v", s)
	}
}

// A node that is switched off for good repeats the upload until it succeeds.
func TestUploadThatRunsOutOfTimeFailsIfPiecesWait(t *testing.T) {
	store := newBucket(t, "a")
	m := newMachine(t, store)
	past := time.Now().Add(-time.Second)
	must.NoError(t, m.client.uploadTo(t.Context(), store, past))
	m.write()
	m.seal()
	if err := m.client.uploadTo(t.Context(), store, past); err == nil {
		t.Error("the upload has succeeded without the piece")
	}
}

func TestDamagedPieceIsCountedAndHoldsBackNoOther(t *testing.T) {
	store := newBucket(t, "a")
	m := newMachine(t, store)
	m.write()
	first := m.seal().Heads[0]
	m.write()
	m.seal()
	must.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(m.log), "outbox/audit/prod", first.Month(), first.Name()), []byte("rot"), 0o600))
	must.NoError(t, m.upload(store))
	if s := m.status(); s.LostPieces != 1 || len(m.pieces(store)) != 1 || len(m.gaps(store)) != 1 {
		t.Errorf("%+v", s)
	}
}

func TestNoteOfAFetchCoversNoLaterPiece(t *testing.T) {
	m := newMachine(t)
	m.write()
	head := m.seal().Heads[0]
	if s := must.Get(m.client.NoteFetched(t.Context(), Numbers{head.Stream: 1000})); !s.OnlyHereSince.IsZero() {
		t.Errorf("after the fetch: %+v", s)
	}
	m.write()
	if s := m.seal(); s.OnlyHere != 1 {
		t.Errorf("after a further entry: %+v", s)
	}
}

func TestFlushSucceedsOnlyWhenTheEntriesHaveACopy(t *testing.T) {
	store := newBucket(t, "a")
	m := newMachine(t, store)
	flush := func() error {
		return m.whileUploading(store, func() error {
			_, err := m.client.Flush(t.Context())
			return err
		})
	}
	m.write()
	store.isDown.Store(true)
	if err := flush(); err == nil || !strings.Contains(err.Error(), "exist only on this node; s3:a: connection refused") {
		t.Errorf("got %v", err)
	}
	store.isDown.Store(false)
	must.NoError(t, flush())
	m.requireAllOnce(store)
}

func TestFinalPieceFollowsAllEntriesOnce(t *testing.T) {
	for name, entries := range map[string]int{"an active node": 2, "a standby": 0} {
		store := newBucket(t, "a")
		m := newMachine(t, store)
		end := func() error { return m.client.End(t.Context()) }
		for range entries {
			m.write()
		}
		store.isDown.Store(true)
		err := m.whileUploading(store, end)
		endsTooEarly := entries > 0 && m.status().Heads[0].IsFinal()
		if err == nil || endsTooEarly {
			t.Errorf("%s during an outage: %v, with the heads %v", name, err, m.status().Heads)
		}

		store.isDown.Store(false)
		must.NoError(t, m.whileUploading(store, end))
		m.restart()
		must.NoError(t, m.whileUploading(store, end))
		m.requireAllOnce(store)
		finals := slices.DeleteFunc(m.pieces(store), func(l audittrail.Listed) bool { return !l.Piece.IsFinalOf("first") })
		if len(finals) != 1 || finals[0].Piece != m.status().Heads[0] {
			t.Errorf("%s has the final pieces %v, and the heads %v", name, finals, m.status().Heads)
		}
	}
}

// whileUploading plays the unit that uploads.
func (m *machine) whileUploading(store objectstore.Store, work func() error) error {
	result := make(chan error)
	go func() { result <- work() }()
	for {
		select {
		case err := <-result:
			return err
		case <-time.After(20 * time.Millisecond):
			_ = m.upload(store) // The work reports the failure.
		}
	}
}
