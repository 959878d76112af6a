package audittrail

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/cloud/objectstore"
)

// Folder is the folder of a store, beside the backups, that contains a folder for each cluster.
const Folder = "audit"

// MaxFile is the limit for a piece's file. Only a single entry of several gigabytes reaches it.
const MaxFile = 1 << 30

// Store contains the pieces of one cluster, in a folder for each month.
type Store struct {
	folder objectstore.Store
}

// In returns the pieces of a cluster in a store of backups.
func In(backups objectstore.Store, cluster string) Store {
	return Store{backups.Folder(Folder).Folder(cluster)}
}

// Name returns the name of the store of backups, for messages.
func (s Store) Name() string { return s.folder.Name() }

// Months returns the months from that of since on, the oldest first. With the zero time, it returns all.
func (s Store) Months(ctx context.Context, since time.Time) ([]string, error) {
	folders, err := s.folder.Folders(ctx)
	if err != nil {
		return nil, err
	}
	first := since.UTC().Format(monthForm)
	months := slices.DeleteFunc(folders, func(name string) bool {
		_, err := time.Parse(monthForm, name)
		return err != nil || name < first
	})
	slices.Sort(months)
	return months, nil
}

// Listed is a piece in a store.
type Listed struct {
	Piece Piece `json:"piece"`
	Bytes int64 `json:"bytes"`
}

// List returns the pieces of a month in the order of [Compare]. It ignores other files.
func (s Store) List(ctx context.Context, month string) ([]Listed, error) {
	if _, err := time.Parse(monthForm, month); err != nil {
		return nil, fmt.Errorf("%.40q is not a month", month)
	}
	objects, err := s.folder.Folder(month).List(ctx)
	if err != nil {
		return nil, err
	}
	var pieces []Listed
	for _, o := range objects {
		piece, err := ParseName(o.Name)
		if err == nil && piece.Month() == month {
			pieces = append(pieces, Listed{piece, o.Size})
		}
	}
	slices.SortFunc(pieces, func(a, b Listed) int { return Compare(a.Piece, b.Piece) })
	return pieces, nil
}

// ListSince returns the pieces of all [Store.Months], in the order of [Compare].
func (s Store) ListSince(ctx context.Context, since time.Time) ([]Listed, error) {
	months, err := s.Months(ctx, since)
	if err != nil {
		return nil, err
	}
	var all []Listed
	for _, month := range months {
		pieces, err := s.List(ctx, month)
		if err != nil {
			return nil, err
		}
		all = append(all, pieces...)
	}
	return all, nil
}

// Put stores a piece durably. It refuses a damaged one.
func (s Store) Put(ctx context.Context, p Piece, content []byte) error {
	if err := p.Check(content); err != nil {
		return err
	}
	return objectstore.Put(ctx, s.folder.Folder(p.Month()), p.Name(), content)
}

// Get returns a piece's file after [Piece.Check]. The error is [objectstore.ErrNotFound] if the store lacks it.
func (s Store) Get(ctx context.Context, p Piece) ([]byte, error) {
	file, err := s.folder.Folder(p.Month()).Open(ctx, p.Name())
	if err != nil {
		return nil, err
	}
	defer file.Close()
	content, err := text.ReadAll(file, MaxFile)
	if errors.As(err, new(text.TooLarge)) {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	if err != nil {
		return nil, err
	}
	if err := p.Check(content); err != nil {
		return nil, err
	}
	return content, nil
}

// Remove deletes a piece, if it is there.
func (s Store) Remove(ctx context.Context, p Piece) error {
	return s.folder.Folder(p.Month()).Remove(ctx, p.Name())
}
