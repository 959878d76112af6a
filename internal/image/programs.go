package image

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"

	"golang.org/x/sync/errgroup"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/catalogue/packed"
)

// programList returns the digests of the programs that the bake has installed, and the file that lists them.
func (a *Assembly) programList() (sums map[string]string, file []byte, err error) {
	sums = map[string]string{}
	for _, b := range a.result.Binaries {
		sums[b.Path] = b.SHA256
	}
	file, err = packed.Format.Encode(packed.Programs{SHA256: sums}, nil)
	return sums, file, err
}

func (a *Assembly) writeProgramList(ctx context.Context) error {
	_, file, err := a.programList()
	if err != nil {
		return err
	}
	return a.box.install(ctx, treeDir, packed.Path, file)
}

// checkPackedPrograms reads the programs and their list from the packed root. The tree would not do, because it can
// change until it is packed.
func (a *Assembly) checkPackedPrograms(ctx context.Context) error {
	sums, file, err := a.programList()
	if err != nil {
		return err
	}
	sums[packed.Path] = digest.Bytes(file)
	var files errgroup.Group
	files.SetLimit(2)
	for path, want := range sums {
		files.Go(func() error { return a.checkPacked(ctx, path, want) })
	}
	return files.Wait()
}

func (a *Assembly) checkPacked(ctx context.Context, path, want string) error {
	content := sha256.New()
	// The queues are in MiB. Their defaults would take half a gigabyte.
	read := a.box.command(ctx, "unsquashfs", "-data-queue", "16", "-frag-queue", "16", "-no-wildcards", "-cat", a.box.path("root.squashfs"), path)
	read.Stdout = content
	if err := a.box.run(read); err != nil {
		return fmt.Errorf("read %s from the root file system: %w", path, err)
	}
	if got := hex.EncodeToString(content.Sum(nil)); got != want {
		return fmt.Errorf("%s was changed during the bake: its SHA-256 is %s instead of %s", path, got, want)
	}
	return nil
}

// markHashTree tells the nodes that the packed programs match their list. The root hash does not cover the UUID.
func (a *Assembly) markHashTree() error {
	const uuidOffset = 16 // in the superblock
	f, err := a.box.files.OpenFile("root.verity", os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	uuid := packed.VerityUUID(a.result.RootHash)
	_, err = f.WriteAt(uuid[:], uuidOffset)
	return errors.Join(err, f.Close())
}
