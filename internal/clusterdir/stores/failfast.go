package stores

import (
	"context"
	"errors"
	"sync"

	"github.com/strongroom/strongroom/internal/cloud/objectstore"
)

// failFast waits only once in a run for a store that this computer cannot reach.
type failFast struct {
	objectstore.Store
	timeouts *sync.Map
}

func (s failFast) List(ctx context.Context) ([]objectstore.Object, error) {
	if earlier, hasTimedOut := s.timeouts.Load(s.Name()); hasTimedOut {
		return nil, earlier.(error)
	}
	hadTime := ctx.Err() == nil
	objects, err := s.Store.List(ctx)
	if err != nil && hadTime && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		s.timeouts.Store(s.Name(), err)
	}
	return objects, err
}
