package nodestatus

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/vault"
)

func TestKeysAreReadAfterEachElectionAndATearOutlastsAnError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var data raftdata.Tear
		var failure error
		readings := 0
		w := NewKeyWatch("", "", "", func(context.Context) (raftdata.Keys, error) {
			readings++
			return raftdata.Keys{Tear: data}, failure
		}, slog.New(slog.DiscardHandler))
		active := "first"
		w.leader = func(context.Context) (vault.Leader, error) { return vault.Leader{Address: active}, nil }
		require := func(torn bool, count int) {
			t.Helper()
			tear, err := w.current(t.Context())
			if tear.Exists() != torn || readings != count || !errors.Is(err, failure) {
				t.Fatalf("got %+v and %v after %d readings", tear, err, readings)
			}
		}
		require(false, 1)
		require(false, 1)
		data.Damage = raftdata.NewShares
		active = "second"
		require(true, 2)
		data = raftdata.Tear{}
		failure = errors.New("the service does not answer")
		require(true, 3)
		failure = nil
		require(false, 4)
	})
}

func TestRequiredSharesDoNotLagBehindARekey(t *testing.T) {
	root := t.TempDir()
	data := raftdata.Keys{Digest: "first"}
	w := NewKeyWatch(root, "", "", func(context.Context) (raftdata.Keys, error) { return data, nil }, slog.New(slog.DiscardHandler))
	w.leader = func(context.Context) (vault.Leader, error) { return vault.Leader{IsSelf: true}, nil }
	w.look(t.Context(), 0)

	data = raftdata.Keys{Digest: "second", Rekey: "nonce"}
	must.NoError(t, os.MkdirAll(filepath.Join(root, keyshares.RunDirectory), 0o700))
	if got := w.Required(); got.Digest != "" {
		t.Errorf("before the next reading: got %+v", got)
	}
	w.look(t.Context(), 0)
	if got := w.Required(); got != data {
		t.Errorf("got %+v, want %+v", got, data)
	}
}

func TestRequiredSharesDoNotLagBehindARestore(t *testing.T) {
	root := t.TempDir()
	const database = "vault.db"
	replaceDatabase := func() {
		received := filepath.Join(root, "received")
		must.NoError(t, os.WriteFile(received, nil, 0o600))
		must.NoError(t, os.Rename(received, filepath.Join(root, database)))
	}
	replaceDatabase()
	data := raftdata.Keys{Digest: "second", Rekey: "nonce"}
	readings := 0
	w := NewKeyWatch(root, "", database, func(context.Context) (raftdata.Keys, error) {
		readings++
		return data, nil
	}, slog.New(slog.DiscardHandler))
	w.leader = func(context.Context) (vault.Leader, error) { return vault.Leader{Address: "the same"}, nil }
	w.look(t.Context(), 0)

	must.NoError(t, os.WriteFile(filepath.Join(root, database), []byte("a secret"), 0o600))
	w.look(t.Context(), 0)
	if readings != 1 {
		t.Errorf("after an ordinary write: got %d readings", readings)
	}

	data = raftdata.Keys{Digest: "first"}
	replaceDatabase()
	if got := w.Required(); got.Digest != "" {
		t.Errorf("before the next reading: got %+v", got)
	}
	w.look(t.Context(), 0)
	if got := w.Required(); got != data {
		t.Errorf("got %+v, want %+v", got, data)
	}
}
