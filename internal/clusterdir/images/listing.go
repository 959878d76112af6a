// Package images keeps the images of a cluster where its backups are, so that a repair needs no bake: in the object stores
// of node.hcl, or else in [clusterdir.BackupsDir].
package images

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/internal/cloud/objectstore"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/stores"
)

// listTime keeps a store that cannot be reached from holding up a plan.
const listTime = 15 * time.Second

// Listing is the copies of images that one person can see.
type Listing struct {
	// Copies are those on this computer, and then those in object stores.
	Copies []Copy
	// Problem says why a place could not be listed. It may be nil.
	Problem error

	run    *clusterdir.Run
	stores []objectstore.Store // that were listed
	// unusable is why [Listing.Kept] has passed over a copy in a store. It may be nil.
	unusable error
	// unmounted is why [clusterdir.BackupsDir] was not listed. It may be nil.
	unmounted error
	// hasStore is also true if the store could not be listed.
	hasStore bool
}

// List looks in [clusterdir.BackupsDir], beside the archive of a restore, and for an admin in the object stores.
func List(ctx context.Context, r *clusterdir.Run) *Listing {
	l := &Listing{run: r}
	l.unmounted = r.Dir.CheckBackups()
	if l.unmounted == nil {
		l.add(ctx, l.local())
	}
	if archive := r.Options.Restore; archive != "" {
		l.add(ctx, snapshot.File{Directory: folderOf(archive)})
	}
	all, err := l.openStores(ctx)
	l.hasStore = !errors.Is(err, stores.ErrNone)
	if l.hasStore {
		l.Problem = errors.Join(l.Problem, err)
	} else {
		l.Problem = errors.Join(l.Problem, l.unmounted)
	}
	for _, store := range all {
		if l.add(ctx, store) {
			l.stores = append(l.stores, store)
		}
	}
	return l
}

func (l *Listing) openStores(ctx context.Context) ([]objectstore.Store, error) {
	if l.run.Provider == nil { // A rehearsal can do without opening the directory.
		return nil, stores.ErrNone
	}
	if l.run.IsAdmin() {
		return stores.Open(ctx, l.run)
	}
	_, err := stores.Blocks(ctx, l.run)
	return nil, err
}

func (l *Listing) local() objectstore.Store {
	return snapshot.Copies(l.run.Dir.Path(clusterdir.BackupsDir))
}

func folderOf(archive string) string {
	if info, err := os.Stat(archive); err == nil && info.IsDir() {
		return filepath.Clean(archive)
	}
	return filepath.Dir(archive)
}

func (l *Listing) add(ctx context.Context, store objectstore.Store) (isListed bool) {
	ctx, cancel := context.WithTimeout(ctx, listTime)
	defer cancel()
	objects, err := store.List(ctx)
	if err != nil {
		l.Problem = errors.Join(l.Problem, fmt.Errorf("list %s: %w", store.Name(), err))
		return false
	}
	contents := snapshot.ContentsOf(objects)
	for _, o := range objects {
		if c, isCopy := parseCopy(store, o); isCopy {
			c.contents = contents
			l.Copies = append(l.Copies, c)
		}
	}
	return true
}

// Wanted selects the copies that can serve for an image.
type Wanted struct {
	clusterdir.Image
	OrSubstitute bool
}

// Matches reports whether an image is wanted.
func (w Wanted) Matches(i clusterdir.Image) bool {
	return w.Accepts(i) && (w.OrSubstitute || i.RootHash == w.RootHash)
}

// Select returns the copies of the image itself, and then those of its substitutes. None is known to be damaged.
func (l *Listing) Select(w Wanted) []Copy {
	var originals, substitutes []Copy
	for _, c := range l.Copies {
		if c.reading().Damaged {
			continue
		}
		if c.Image.RootHash == w.RootHash {
			originals = append(originals, c)
		} else if w.Matches(c.Image) {
			substitutes = append(substitutes, c)
		}
	}
	return append(originals, substitutes...)
}

// Kept returns an intact copy that lies where it belongs. A copy on this computer counts only if no object store can be listed.
func (l *Listing) Kept(ctx context.Context, w Wanted) (Copy, bool) {
	for _, c := range l.Select(w) {
		belongsHere := len(l.stores) == 0 && c.store.Name() == l.local().Name()
		if !c.InStore() && !belongsHere {
			continue
		}
		err := l.checkIntact(ctx, c)
		if err == nil {
			return c, true
		}
		if c.InStore() {
			l.unusable = err
		}
	}
	return Copy{}, false
}

// checkIntact lets status read a shared folder only once, although its fresh clone links to that folder too.
func (l *Listing) checkIntact(ctx context.Context, c Copy) error {
	if c.InStore() || !l.run.AsStranger {
		return c.checkIntact(ctx)
	}
	path, err := filepath.EvalSymlinks(filepath.Join(l.run.Dir.Path(clusterdir.BackupsDir), c.name()))
	if err != nil {
		return err
	}
	if _, isKnown := l.run.IntactFiles().Load(path); isKnown {
		return nil
	}
	if err := c.checkIntact(ctx); err != nil {
		return err
	}
	l.run.IntactFiles().Store(path, true)
	return nil
}

// Destination names the place in which [Listing.Keep] would put an image.
func (l *Listing) Destination() string {
	if l.UsesStore() {
		return "the object store of the backups"
	}
	return l.run.Dir.Path(clusterdir.BackupsDir)
}

// UsesStore reports whether that place is an object store.
func (l *Listing) UsesStore() bool { return len(l.stores) > 0 || l.AwaitsStore() }

// AwaitsStore reports whether Terraform has yet to create the object store.
func (l *Listing) AwaitsStore() bool { return errors.Is(l.Problem, stores.ErrUnknown) }
