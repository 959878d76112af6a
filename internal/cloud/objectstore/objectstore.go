// Package objectstore is the interface of a store for large files, and what its implementations share.
package objectstore

import (
	"context"
	"errors"
	"io"
	"strings"
	"time"
)

// Store holds objects. Names of objects have no slash.
type Store interface {
	Name() string // for messages and metrics; no secret
	// Create starts an upload. The object is invisible until Commit.
	Create(ctx context.Context, name string) (Upload, error)
	// List returns the objects, in any order.
	List(ctx context.Context) ([]Object, error)
	Open(ctx context.Context, name string) (io.ReadCloser, error)
	Remove(ctx context.Context, name string) error
	// Folder returns the store of a folder in this one, which need not exist. List does not return a folder's objects.
	Folder(name string) Store
	// Folders returns the names of the folders, in any order.
	Folders(ctx context.Context) ([]string, error)
}

// Bucket is a store that several nodes share, so that it can also hold a lock.
type Bucket interface {
	Store
	// PutNew creates a small object. It fails with [ErrExists] if it exists; of several concurrent calls one succeeds.
	PutNew(ctx context.Context, name string, content []byte) error
}

// WriteChecker is a store that can try the permission to write without keeping an object.
type WriteChecker interface {
	// CheckWrite returns an error only if the store denies writes, or one that wraps [ErrNotAborted].
	CheckWrite(ctx context.Context) error
}

// Versioned is a store that can tell whether an object outlasts its deletion and its replacement.
type Versioned interface {
	// KeepsVersions takes the name of a recent object, for a key that may not read the store's settings.
	KeepsVersions(ctx context.Context, name string) (bool, error)
}

// Upload is an object that is being written.
type Upload interface {
	io.Writer
	Commit() error // makes the object visible and durable
	Abort()        // deletes what was written, if the store can be reached
}

// Object is something in a store.
type Object struct {
	Name string
	Size int64
	// Modified is when the object was last written, by the store's clock.
	Modified time.Time `json:",omitzero"`
}

var (
	// ErrNotFound is returned if an object does not exist.
	ErrNotFound = errors.New("not found")
	// ErrExists is returned if an object exists already.
	ErrExists = errors.New("it exists already")
	// ErrNotAborted is returned if an unfinished upload stays in the store.
	ErrNotAborted = errors.New("an unfinished upload was not aborted")
	// ErrRetained is returned if the store does not delete an object yet.
	ErrRetained = errors.New("protected by the retention rules of the store")
)

const (
	// ContentType is the media type of every object.
	ContentType = "application/octet-stream"
	// MaxAbort bounds the cleanup after a failed upload.
	MaxAbort = 30 * time.Second
)

// Put writes an object that is in memory.
func Put(ctx context.Context, s Store, name string, content []byte) error {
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

// FolderName returns the name of the folder that a listing below a prefix has returned as a longer prefix.
func FolderName(prefix, listed string) string {
	return strings.TrimSuffix(strings.TrimPrefix(listed, prefix), "/")
}
