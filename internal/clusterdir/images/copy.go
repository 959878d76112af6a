package images

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/cloud/objectstore"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// Copy is the archive of an image in one place. Its name says all that a listing needs, so that it is a single object:
// CLUSTER.VERSION.ROOTHASH.SIGNER.SIZE-CRC.image.tar.zst
type Copy struct {
	Image clusterdir.Image

	cluster string
	// signer tells the directories apart that use one store and one cluster name.
	signer string
	sum    snapshot.ImageSum
	store  objectstore.Store
	// These are from the listing of the store.
	written  time.Time
	contents snapshot.Contents
}

var nameForm = regexp.MustCompile(`^([\w.-]+)\.(\d+-[0-9a-z-]+)\.([0-9a-f]{64})\.([0-9a-f]{8})\.(\d{1,18})-([0-9a-f]{8})\.image\.tar\.zst$`)

func (c Copy) name() string {
	return fmt.Sprintf("%s.%s.%s.%s.%s%s", c.cluster, c.Image.Version, c.Image.RootHash, c.signer, c.sum, snapshot.ImageSuffix)
}

// parseCopy reports false for other objects, and for a truncated archive.
func parseCopy(store objectstore.Store, o objectstore.Object) (Copy, bool) {
	parts := nameForm.FindStringSubmatch(o.Name)
	if parts == nil {
		return Copy{}, false
	}
	crc, _ := strconv.ParseUint(parts[6], 16, 32) // The pattern has checked it.
	c := Copy{Image: clusterdir.Image{Version: parts[2], RootHash: parts[3]}, cluster: parts[1], signer: parts[4],
		sum: snapshot.ImageSum{Size: o.Size, CRC: uint32(crc)}, store: store, written: o.Modified}
	return c, c.name() == o.Name
}

// Place names the object store or the folder.
func (c Copy) Place() string {
	if folder, isFolder := c.store.(snapshot.File); isFolder {
		return folder.Directory
	}
	return c.store.Name()
}

// InStore reports whether the copy is in an object store.
func (c Copy) InStore() bool { return snapshot.IsStore(c.store.Name()) }

// check reads the whole archive.
func (c Copy) check(ctx context.Context) error {
	return snapshot.ReadImage(ctx, c.store, c.name(), c.sum.Size)
}

func (c Copy) reading() snapshot.Reading { return c.contents.Reading(c.name()) }

// checkIntact reads a copy in a store only if it is small, or if nobody has recently. The nodes do that daily.
func (c Copy) checkIntact(ctx context.Context) error {
	if !c.InStore() {
		return c.check(ctx)
	}
	if c.reading().Spares(c.sum.Size) {
		return nil
	}
	outcome := c.check(ctx)
	c.contents.NoteIfNew(ctx, c.store, c.name(), c.reading(), outcome)
	return outcome
}

// write stores the archive, and reads it back. A listed copy counts as evidence, so one that is damaged or has never been
// read is deleted. One that was listed before outlasts a read that merely fails.
func (c Copy) write(ctx context.Context, archive io.Reader, wasListed bool) error {
	upload, err := c.store.Create(ctx, c.name())
	if err != nil {
		return err
	}
	_, err = io.CopyN(upload, archive, c.sum.Size)
	if err == nil {
		err = upload.Commit()
	}
	if err != nil {
		upload.Abort()
		return err
	}
	err = c.check(ctx)
	wasNeverRead := err != nil && !wasListed
	if wasNeverRead || errors.Is(err, snapshot.ErrDamaged) {
		return errors.Join(err, c.store.Remove(ctx, c.name()))
	}
	if err == nil && c.InStore() {
		_ = snapshot.NoteWritten(ctx, c.store, c.name(), c.sum.Size) // Without the note, the next reader reads it again.
	}
	return err
}

// scratchPrefix begins the names of unfinished work.
const scratchPrefix = ".image-"

// makeScratch creates a temporary folder in parent, and removes those of killed runs.
func makeScratch(parent string) (string, error) {
	if err := os.MkdirAll(parent, 0o755); err != nil {
		return "", err
	}
	atomicfile.RemoveAbandonedDirectories(parent, scratchPrefix, 24*time.Hour)
	return os.MkdirTemp(parent, scratchPrefix)
}

// Unpack verifies the image with the keys of a directory, and calls use with its files, in a temporary folder below parent.
func (c Copy) Unpack(ctx context.Context, dir clusterdir.Directory, parent string, use func(folder string) error) error {
	scratch, err := makeScratch(parent)
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	archive, err := c.store.Open(ctx, c.name())
	if err != nil {
		return err
	}
	defer archive.Close()
	unpacked := filepath.Join(scratch, "image")
	if err := unpack(ctx, archive, unpacked, verifier{dir, c.Image}); err != nil {
		return err
	}
	return use(unpacked)
}
