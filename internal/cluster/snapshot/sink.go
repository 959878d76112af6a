package snapshot

import (
	"context"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/cloud/objectstore"
)

// Sink is a store for archives.
type Sink = objectstore.Store

// Upload is an archive that is being written.
type Upload = objectstore.Upload

// Object is something in a sink.
type Object = objectstore.Object

// The errors of a sink.
var (
	ErrNotFound = objectstore.ErrNotFound
	ErrExists   = objectstore.ErrExists
	ErrRetained = objectstore.ErrRetained
)

// TrySinks returns an error unless every sink can be listed. It writes nothing, because a sink may keep it for years.
func TrySinks(ctx context.Context, sinks []Sink) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for _, s := range sinks {
		if _, err := s.List(ctx); err != nil {
			return fmt.Errorf("cannot list %s: %w", s.Name(), err)
		}
	}
	return nil
}
