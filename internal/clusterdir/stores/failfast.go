package stores

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/cloud/objectstore"
)

// ReadTime is how long status reads a backup or an image in a store, if nobody else has recently.
const ReadTime = 15 * time.Second

// failFast waits only once in a run for a store that this computer cannot reach.
type failFast struct {
	objectstore.Store
	timeouts *sync.Map
}

func (s failFast) Folder(name string) objectstore.Store {
	return failFast{s.Store.Folder(name), s.timeouts}
}

func (s failFast) Folders(ctx context.Context) ([]string, error) {
	return unlessTimedOut(ctx, s, s.Store.Folders)
}

func (s failFast) List(ctx context.Context) ([]objectstore.Object, error) {
	return unlessTimedOut(ctx, s, s.Store.List)
}

// KeepsVersions is that of [objectstore.Versioned], for a store that [Open] has returned.
func KeepsVersions(ctx context.Context, store objectstore.Store, name string) (bool, error) {
	if wrapper, isWrapped := store.(failFast); isWrapped {
		store = wrapper.Store
	}
	versioned, canTell := store.(objectstore.Versioned)
	if !canTell {
		return false, errors.New("this type of store cannot be asked")
	}
	return versioned.KeepsVersions(ctx, name)
}

func unlessTimedOut[T any](ctx context.Context, s failFast, list func(context.Context) ([]T, error)) ([]T, error) {
	if earlier, hasTimedOut := s.timeouts.Load(s.Name()); hasTimedOut {
		return nil, earlier.(error)
	}
	hadTime := ctx.Err() == nil
	listed, err := list(ctx)
	if err != nil && hadTime && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		s.timeouts.Store(s.Name(), err)
	}
	return listed, err
}
