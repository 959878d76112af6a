package nodestatus

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"

	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/vault"
)

func TestKeysAreReadAfterEachElectionAndATearOutlastsAnError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var data raftdata.Tear
		var failure error
		readings := 0
		w := NewKeyWatch("", "", func(context.Context) (raftdata.Tear, error) {
			readings++
			return data, failure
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
