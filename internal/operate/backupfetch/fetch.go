package backupfetch

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
)

// Copy is a verified archive in the directory.
type Copy struct {
	Manifest snapshot.Manifest `json:"manifest"`
	From     string            `json:"from,omitempty"` // empty: it was there already
}

// Fetch copies the archives that a directory lacks, and the later results of their rehearsals. It never deletes or replaces
// an intact archive. With an error, it still returns the other copies, the newest first.
func (all Offers) Fetch(ctx context.Context, directory string) ([]Copy, error) {
	var archives []string
	places := map[string]Offers{}
	for _, o := range all {
		if places[o.Archive] == nil {
			archives = append(archives, o.Archive)
		}
		places[o.Archive] = append(places[o.Archive], o)
	}
	copies := []Copy{}
	var errs []error
	into := snapshot.Copies(directory)
	for _, archive := range archives {
		if ctx.Err() != nil {
			return copies, context.Cause(ctx)
		}
		c, err := fetchOne(ctx, places[archive], into)
		errs = append(errs, err)
		if isNewestAndWasHere := archive == archives[0] && c != nil && c.From == ""; isNewestAndWasHere {
			errs = append(errs, readUnread(ctx, places[archive]))
		}
		if c != nil {
			copies = append(copies, *c)
			errs = append(errs, addRehearsals(ctx, places[archive], into))
		}
	}
	err := errors.Join(errs...)
	if err == nil && len(copies) == 0 {
		err = hints.With(errors.New("found no backup to fetch"), "if the cluster serves, run imagebuild snapshot take")
	}
	return copies, err
}

// fetchOne tries each place of one archive. It returns nothing if the archive has expired since it was listed.
func fetchOne(ctx context.Context, places Offers, into snapshot.File) (*Copy, error) {
	if into.Has(places[0].Archive) {
		return &Copy{Manifest: places[0].Manifest}, nil
	}
	var errs []error
	for _, o := range places {
		err := into.Copy(ctx, o.Manifest, func(w io.Writer) error { return o.download(ctx, w) })
		o.Note(ctx, err)
		if err == nil {
			return &Copy{Manifest: o.Manifest, From: o.Place}, nil
		}
		if !errors.Is(err, snapshot.ErrNotFound) {
			errs = append(errs, fmt.Errorf("fetch %s from %s: %w", o.Archive, o.Place, err))
		}
	}
	return nil, errors.Join(errs...)
}

// readUnread reads an archive in each object store in which nobody has recently.
func readUnread(ctx context.Context, places Offers) error {
	for _, o := range places {
		if !o.InStore || o.note == nil || o.Reading.IsRecent() {
			continue
		}
		archive := o.Open(ctx)
		err := o.Compare(archive)
		archive.Close()
		o.Note(ctx, err)
		if err != nil {
			return fmt.Errorf("read %s in %s: %w", o.Archive, o.Place, err)
		}
	}
	return nil
}

func addRehearsals(ctx context.Context, places Offers, into snapshot.File) error {
	var errs []error
	for _, o := range places {
		if o.Rehearsal != nil && o.Rehearsal.SHA256 == o.Encrypted.SHA256 {
			errs = append(errs, snapshot.AddRehearsal(ctx, into, *o.Rehearsal))
		}
	}
	return errors.Join(errs...)
}

// New returns the copies that were not there before.
func New(copies []Copy) []Copy {
	return slices.DeleteFunc(slices.Clone(copies), func(c Copy) bool { return c.From == "" })
}
