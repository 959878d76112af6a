package images

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/cloud/objectstore"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// Keep puts the image in [clusterdir.ImageDir] into each object store. If none takes it, it puts it into
// [clusterdir.BackupsDir]. The caller has just baked or verified the image.
func (l *Listing) Keep(ctx context.Context, i clusterdir.Image) error {
	dir := l.run.Dir
	signer, err := signerOf(dir)
	if err != nil {
		return err
	}
	scratch, err := makeScratch(dir.Path(clusterdir.OutDir))
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	archive, err := os.Create(filepath.Join(scratch, "archive"))
	if err != nil {
		return err
	}
	defer archive.Close()
	c := Copy{Image: i, cluster: l.run.Provider.Cluster().Name, signer: signer}
	if err := pack(ctx, io.MultiWriter(archive, &c.sum), dir.Path(clusterdir.ImageDir), verifier{dir, i}); err != nil {
		return err
	}

	l.warn(l.Problem)
	isStored := false
	for _, store := range l.stores {
		err := l.put(ctx, c, store, archive)
		l.warn(err)
		isStored = isStored || err == nil
	}
	if isStored {
		return RecordStored(dir, i)
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := dir.CheckBackups(); err != nil {
		return err
	}
	return l.put(ctx, c, l.local(), archive)
}

func (l *Listing) put(ctx context.Context, c Copy, store objectstore.Store, archive io.ReaderAt) error {
	c.store = store
	l.run.Say(fmt.Sprintf("Keeping the image %s in %s, for repairs and restores.", c.Image.Version, c.Place()))
	wasListed := slices.ContainsFunc(l.Copies, func(other Copy) bool { return other.Place() == c.Place() && other.name() == c.name() })
	if err := c.write(ctx, io.NewSectionReader(archive, 0, c.sum.Size), wasListed); err != nil {
		return fmt.Errorf("write the image to %s: %w", c.Place(), err)
	}
	return nil
}

// RecordStored notes that an object store contains an image.
func RecordStored(dir clusterdir.Directory, i clusterdir.Image) error {
	i.Inputs = ""
	return dir.UpdateRecord(func(r *clusterdir.Record) { r.StoredImage = i })
}

// Prune deletes the obsolete images that this directory has kept. It leaves the folder of a restore alone, and
// the images of other lineages.
// ownRootHashes identify its images that have an earlier signing key.
func (l *Listing) Prune(ctx context.Context, ownRootHashes []string, isObsolete func(clusterdir.Image) bool) {
	signer, err := signerOf(l.run.Dir)
	l.warn(err)
	for _, c := range l.Copies {
		isOwnImage := c.signer == signer || slices.Contains(ownRootHashes, c.Image.RootHash)
		isOwn := isOwnImage && c.cluster == l.run.Provider.Cluster().Name
		isInOwnPlace := c.InStore() || c.store.Name() == l.local().Name()
		if !isOwn || !isInOwnPlace || !isObsolete(c.Image) || l.mayServeOthers(ctx, c) {
			continue
		}
		err := c.store.Remove(ctx, c.name())
		if err != nil && !errors.Is(err, objectstore.ErrRetained) {
			l.warn(fmt.Errorf("delete the obsolete image %s in %s: %w", c.Image.Version, c.Place(), err))
		}
		if err == nil {
			c.contents.Forget(ctx, c.store, c.name())
		}
	}
}

// keptAhead is by how much an image may be kept before the first backup that needs it.
const keptAhead = 2 * 24 * time.Hour

// mayServeOthers reports whether a backup of another lineage beside an image may need it. This directory may be that of a
// copy, which is older than the original's last restore, or has forgotten its own cluster.
func (l *Listing) mayServeOthers(ctx context.Context, c Copy) bool {
	record, err := l.run.Dir.Record()
	listing := snapshot.List(ctx, c.store)
	if err != nil || listing.Error != "" {
		return true
	}
	family := record.Family()
	return slices.ContainsFunc(listing.Archives, func(a snapshot.Listed) bool {
		if a.Manifest == nil || a.Manifest.ClusterName != c.cluster {
			return false
		}
		isOwn := family != nil && a.Manifest.Lineage == family.Own
		return !isOwn && c.written.Before(a.Taken.Add(keptAhead))
	})
}

func signerOf(dir clusterdir.Directory) (string, error) {
	content, err := text.ReadFile(dir.Path(clusterdir.SigningPublicKey))
	if err != nil {
		return "", err
	}
	return clusterdir.DigestOfText(content)[:8], nil
}

func (l *Listing) warn(err error) {
	if err != nil {
		l.run.Say("Warning: " + hints.Render(err))
	}
}
