package stores

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/cloud/objectstore"
)

type unreachable struct{ objectstore.Store }

func (unreachable) Name() string { return "s3:backups" }

func (unreachable) List(ctx context.Context) ([]objectstore.Object, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestUnreachableStoreIsAwaitedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := failFast{unreachable{}, new(sync.Map)}
		began := time.Now()
		for range 2 {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			_, err := store.List(ctx)
			cancel()
			if err == nil || time.Since(began) != time.Minute {
				t.Fatalf("got %v after %s", err, time.Since(began))
			}
		}
	})
}
