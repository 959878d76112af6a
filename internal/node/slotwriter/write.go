package slotwriter

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/disk/gpt"
	"github.com/strongroom/strongroom/internal/base/disk/verity"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/slot"
)

const (
	chunk = 1 << 20
	// flushEvery limits the dirty pages, which would delay the server's own writes to the same disk.
	flushEvery = 64 << 20
	// maxVerityBlock is that of every bake. The memory of a verification grows with its square.
	maxVerityBlock = 4096
)

// Staged reports whether the idle slot contains the image. It reads all of it again.
func (w Writer) Staged(ctx context.Context, o *Offer) bool {
	state, err := w.Node.State()
	if err != nil || state.Staged == nil || state.Staged.RootHash != o.RootHash {
		return false
	}
	return w.withIdleSlot(func(s idleSlot) error {
		if root, tree := gpt.RootUUIDs(o.RootHash); s.root.UUID != root || s.tree.UUID != tree {
			return errors.New("the slot has other UUIDs")
		}
		return w.readBack(ctx, s, o)
	}) == nil
}

// Write stages an image that [Writer.Admit] has accepted, from the rest of its stream. After an error or a power cut
// the node starts as before, and nothing is staged.
func (w Writer) Write(ctx context.Context, o *Offer, stream io.Reader) error {
	return w.withIdleSlot(func(s idleSlot) error {
		if err := s.fits(o.sizes); err != nil {
			return err
		}
		if err := w.Node.Clear(); err != nil {
			return err
		}
		w.Progress("writing %s to the idle slot", o.Image)
		if err := w.writeKernel(ctx, stream, o.sizes.Kernel); err != nil {
			return fmt.Errorf("cannot write the kernel: %w", err)
		}
		if err := w.copy(ctx, s.Disk, s.tree.Start, stream, o.sizes.Tree); err != nil {
			return fmt.Errorf("cannot write the hash tree: %w", err)
		}
		if err := w.copy(ctx, s.Disk, s.root.Start, stream, o.sizes.Root); err != nil {
			return fmt.Errorf("cannot write the root: %w", err)
		}
		w.Progress("reading the slot back")
		if err := w.readBack(ctx, s, o); err != nil {
			return hints.With(err, verifyHint+"; if they are sound, the node's disk is faulty")
		}
		root, tree := gpt.RootUUIDs(o.RootHash)
		if err := gpt.SetUUIDs(s, s.Size(), map[int]string{s.root.Number: root, s.tree.Number: tree}); err != nil {
			return fmt.Errorf("cannot change the partition table: %w", err)
		}
		return w.Node.MarkStaged(o.Image)
	})
}

func (w Writer) writeKernel(ctx context.Context, stream io.Reader, size int64) error {
	f, err := os.OpenFile(w.path(slot.StagedPath), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	err = w.copy(ctx, file{File: f}, 0, stream, size)
	return errors.Join(err, f.Close(), atomicfile.SyncDirectory(w.path(slot.EntriesDir)))
}

// copy writes the next bytes of the stream at an offset, and flushes them.
func (w Writer) copy(ctx context.Context, to Disk, at int64, stream io.Reader, size int64) error {
	buffer := make([]byte, chunk)
	for done := int64(0); done < size; {
		if err := ctx.Err(); err != nil {
			return err
		}
		block := buffer[:min(chunk, size-done)]
		if n, err := io.ReadFull(stream, block); err != nil {
			return hints.With(fmt.Errorf("the upload ended after %d of %d bytes: %w", done+int64(n), size, err),
				"run the command again")
		}
		if _, err := to.WriteAt(block, at+done); err != nil {
			return err
		}
		if f, ok := to.(interface{ startWriteback(at, length int64) }); ok {
			f.startWriteback(at+done, int64(len(block)))
		}
		if done += int64(len(block)); done%flushEvery == 0 {
			if err := to.Sync(); err != nil {
				return err
			}
			w.Progress("%d of %d MiB written", done>>20, size>>20)
		}
	}
	return to.Sync()
}

// readBack compares what the disk contains with the statement. It checks the root as the kernel will.
func (w Writer) readBack(ctx context.Context, s idleSlot, o *Offer) error {
	f, err := os.Open(w.path(slot.StagedPath))
	if err != nil {
		return err
	}
	defer f.Close()
	if err := errors.Join(dropCache(f), s.DropCache()); err != nil {
		return fmt.Errorf("cannot drop the page cache: %w", err)
	}
	defer s.DropCache() // the server has a better use for the memory
	if sum, _, err := digest.Of(ctx, f); err != nil {
		return fmt.Errorf("cannot read the kernel back: %w", err)
	} else if sum != o.kernel.SHA256 {
		return errors.New("the written kernel differs from the signed statement")
	}
	root, tree := io.NewSectionReader(s, s.root.Start, s.root.Size), io.NewSectionReader(s, s.tree.Start, s.tree.Size)
	header, err := verity.ReadSuperblock(tree)
	if err != nil {
		return fmt.Errorf("the written hash tree is invalid: %w", err)
	}
	if max(header.DataBlock, header.HashBlock) > maxVerityBlock || header.DataSize() > s.root.Size {
		return errors.New("the written hash tree is invalid: it describes another root")
	}
	result, err := verity.Verify(ctx, root, tree, header)
	switch {
	case err != nil:
		return fmt.Errorf("cannot read the root back: %w", err)
	case result.RootHash != o.RootHash || result.BadHash > 0:
		return errors.New("the written hash tree differs from the signed statement")
	case !result.Sound():
		return fmt.Errorf("the written root differs from the signed statement in %d of %d blocks", result.BadData,
			header.DataBlocks)
	}
	return nil
}
