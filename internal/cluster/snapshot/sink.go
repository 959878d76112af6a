package snapshot

import (
	"context"
	"errors"
	"io"
	"time"
)

// Sink is a store for archives. Names of objects have no slash.
type Sink interface {
	Name() string // for messages and metrics; no secret
	// Create starts an upload. The object is invisible until Commit.
	Create(ctx context.Context, name string) (Upload, error)
	// List returns the objects, in any order.
	List(ctx context.Context) ([]Object, error)
	Open(ctx context.Context, name string) (io.ReadCloser, error)
	Remove(ctx context.Context, name string) error
}

// Upload is an object that is being written.
type Upload interface {
	io.Writer
	Commit() error // makes the object visible and durable
	Abort()        // deletes what was written, if the store can be reached
}

// Object is something in a sink.
type Object struct {
	Name string
	Size int64
}

var (
	// ErrNotFound is returned if an object does not exist.
	ErrNotFound = errors.New("not found")
	// ErrExists is returned if an object exists already.
	ErrExists = errors.New("it exists already")
	// ErrRetained is returned if the store does not delete an object yet.
	ErrRetained = errors.New("protected by the retention rules of the store")
)

const (
	contentType = "application/octet-stream"
	// maxAbort bounds the cleanup after a failed upload.
	maxAbort = 30 * time.Second
)

// put writes a small object.
func put(ctx context.Context, s Sink, name string, content []byte) error {
	u, err := s.Create(ctx, name)
	if err != nil {
		return err
	}
	if _, err := u.Write(content); err != nil {
		u.Abort()
		return err
	}
	if err := u.Commit(); err != nil {
		u.Abort()
		return err
	}
	return nil
}
