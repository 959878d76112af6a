package inspect

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/base/disk/verity"
	"github.com/strongroom/strongroom/internal/image/inspect/squashfs"
)

// verity verifies the root against its dm-verity hash tree, and the tree against every expected root hash.
func (in *inspector) verity(ctx context.Context) {
	if in.options.RootHash != "" {
		in.expected = append(in.expected, Expected{"--root-hash", strings.ToLower(in.options.RootHash)})
	}
	if in.root == nil {
		in.add("root", Unknown, "", "no root partition for x86-64; other partitions are not inspected")
		return
	}
	if in.hashes == nil {
		in.noTree("no dm-verity partition, so the root cannot be verified")
		return
	}
	s, err := verity.ReadSuperblock(in.hashes)
	if errors.Is(err, verity.ErrNone) {
		in.noTree("%s: %w", in.hashes.name, err)
		return
	} else if err != nil {
		in.add("verity-tree", Fail, in.hashes.name, "%w", err)
		return
	}
	for _, fits := range []struct {
		d    *device
		size int64
		what string
	}{{in.root, s.DataSize(), "data"}, {in.hashes, s.HashSize(), "hashes"}} {
		if fits.size > fits.d.Size() {
			in.add("verity-tree", Fail, in.hashes.name, "the superblock describes %d bytes of %s, but %s is %d bytes long", fits.size, fits.what, fits.d.name, fits.d.Size())
			return
		}
	}
	r, err := verity.Verify(ctx, in.root, in.hashes, s)
	if err != nil {
		in.add("verity-tree", Fail, in.hashes.name, "%w", err)
		return
	}
	in.Verity = &Verity{
		RootHash: r.RootHash, Algorithm: s.Algorithm, Salt: hex.EncodeToString(s.Salt), UUID: s.UUID, BlockSize: s.DataBlock, Blocks: s.DataBlocks,
		BadBlocks: r.BadData, BadHashes: r.BadHash, Unverified: r.Unverified, Expected: in.expected,
	}
	in.covered(s)
	in.blocks(s, r)
	in.rootHash(r.RootHash)
}

// noTree reports a root without a hash tree: a failure if the image names a root hash.
func (in *inspector) noTree(message string, args ...any) {
	if len(in.expected) == 0 {
		in.add("verity-tree", Unknown, in.root.name, message, args...)
		return
	}
	in.add("verity-tree", Fail, in.root.name, message+"; %s has the root hash %s", append(args, in.expected[0].By, in.expected[0].RootHash)...)
}

// covered records how much of the partitions the hash tree protects, and verifies that a bake left the rest empty.
func (in *inspector) covered(s verity.Superblock) {
	for _, part := range []struct {
		d    *device
		size int64
		id   string
	}{{in.root, s.DataSize(), "verity-data-rest"}, {in.hashes, s.HashSize(), "verity-tree-rest"}} {
		if in.Table != nil {
			for i := range in.Table.Partitions {
				if p := &in.Table.Partitions[i]; fmt.Sprintf("partition %d (%s)", p.Number, p.Label) == part.d.name {
					p.Used = part.size
				}
			}
		}
		if part.d.nonZero == nil {
			continue
		}
		at, found, err := part.d.nonZero(part.size, part.d.Size())
		switch {
		case err != nil:
			in.add(part.id, Fail, part.d.name, "%w", err)
		case found && in.ours:
			in.add(part.id, Fail, part.d.place(at), "data after the end of what the hash tree protects")
		}
	}
}

// blocks reports bad blocks and the files they belong to.
func (in *inspector) blocks(s verity.Superblock, r verity.Result) {
	for _, b := range r.Hashes {
		in.add("verity-tree", Fail, in.hashes.place(b.At), "this block of the hash tree does not match the level above")
	}
	if r.BadHash > int64(len(r.Hashes)) {
		in.add("verity-tree", Fail, in.hashes.name, "%d bad blocks of the hash tree in total", r.BadHash)
	}
	if r.BadHash == 0 {
		in.add("verity-tree", Pass, in.hashes.name, "all %d blocks match the root hash %s", s.HashSize()/s.HashBlock, r.RootHash)
	}
	for _, b := range r.Data {
		in.add("verity-data", Fail, in.root.place(b.At), "this block does not match the hash tree%s", in.owners(b.At, s.DataBlock))
	}
	if r.BadData > int64(len(r.Data)) {
		in.add("verity-data", Fail, in.root.name, "%d of %d blocks are bad in total", r.BadData, s.DataBlocks)
	}
	switch {
	case r.Unverified > 0:
		in.add("verity-data", Unknown, in.root.name, "%d of %d blocks could not be verified: they are below a bad block of the hash tree", r.Unverified, s.DataBlocks)
	case r.BadData == 0:
		in.add("verity-data", Pass, in.root.name, "all %d blocks match the hash tree", s.DataBlocks)
	}
}

// owners names the files with content in a block, as far as the damaged file system can still be read.
func (in *inspector) owners(at, size int64) string {
	f, err := readTree(in.root)
	if err != nil {
		return "; it holds file system metadata"
	}
	defer f.Close()
	var names []string
	for _, n := range f.Owners(at, at+size) {
		names = append(names, "/"+n.Path)
	}
	const few = 4
	switch {
	case len(names) == 0:
		return "; it holds file system metadata"
	case len(names) > few:
		return fmt.Sprintf("; it holds data of %s and %d more", strings.Join(names[:few], ", "), len(names)-few)
	}
	return "; it holds data of " + strings.Join(names, ", ")
}

// readTree reads the directory tree of the root. The file system is untrusted input: a panic in the reader becomes an error.
func readTree(d *device) (f *squashfs.FS, err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("cannot read the file system: %v", p)
		}
	}()
	return squashfs.Read(d, d.Size())
}

// rootHash compares the computed root hash with every expected one.
func (in *inspector) rootHash(got string) {
	if len(in.expected) == 0 {
		in.add("verity-root-hash", Unknown, "", "the hash tree has the root hash %s, but the image does not name an expected one", got).
			Hint = "pass the expected one with --root-hash"
		return
	}
	good := true
	for _, s := range in.expected {
		if s.RootHash != got {
			good = false
			in.add("verity-root-hash", Fail, in.hashes.name, "the hash tree has the root hash %s, but %s has %s", got, s.By, s.RootHash)
		}
	}
	if good {
		var by []string
		for _, s := range in.expected {
			by = append(by, s.By)
		}
		in.add("verity-root-hash", Pass, "", "%s, same as in %s", got, strings.Join(by, ", "))
	}
}
