package image

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/strongroom/strongroom/internal/base/disk/sparse"
)

// tarGz packs the raw disk as Google Cloud requires it: a single disk.raw in a tar of the old GNU format, with gzip. It is sparse, so that free
// space on the disk costs neither size nor time. archive/tar cannot write sparse files, and GNU tar reads the whole disk twice, 512 bytes at a time.
func (c conversion) tarGz(ctx context.Context) error {
	disk, err := c.files.Open(diskName(FormatRaw))
	if err != nil {
		return err
	}
	defer disk.Close()
	out, err := c.files.OpenFile(diskName(FormatTarGz), os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer out.Close()
	// The root is already compressed: a higher level would only be slower.
	z, err := gzip.NewWriterLevel(out, gzip.BestSpeed)
	if err != nil {
		return err
	}
	if err := writeSparseTar(ctx, z, disk, diskName(FormatRaw), c.epoch.Unix()); err != nil {
		return err
	}
	if err := z.Close(); err != nil {
		return err
	}
	return out.Close()
}

// extent is a range with data.
type extent struct{ at, size int64 }

// writeSparseTar writes an archive with one sparse file, owned by root with mode 0644.
func writeSparseTar(ctx context.Context, w io.Writer, disk *os.File, name string, mtime int64) error {
	st, err := disk.Stat()
	if err != nil {
		return err
	}
	if st.Size()%sector != 0 {
		return fmt.Errorf("disk size %d is not a multiple of the sector size", st.Size())
	}
	extents, err := dataExtents(ctx, disk, st.Size())
	if err != nil {
		return err
	}
	if _, err := w.Write(sparseHeader(name, mtime, st.Size(), extents)); err != nil {
		return err
	}
	block := make([]byte, mebibyte)
	for _, e := range extents {
		for at := e.at; at < e.at+e.size; at += mebibyte {
			if err := ctx.Err(); err != nil {
				return err
			}
			part := block[:min(mebibyte, e.at+e.size-at)]
			if _, err := disk.ReadAt(part, at); err != nil {
				return err
			}
			if _, err := w.Write(part); err != nil {
				return err
			}
		}
	}
	_, err = w.Write(make([]byte, 2*tarBlock))
	return err
}

// dataExtents finds the blocks of sparseStep bytes that are not all zero. Holes of the file are only skipped, not used as extents, because they
// depend on the file system and the archive must not.
func dataExtents(ctx context.Context, f *os.File, size int64) ([]extent, error) {
	const sparseStep = 64 << 10
	var extents []extent
	block := make([]byte, sparseStep)
	for at := int64(0); at < size; {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		data, _, err := sparse.Data(f, at)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, err
		}
		at = data / sparseStep * sparseStep
		part := block[:min(sparseStep, size-at)]
		if _, err := f.ReadAt(part, at); err != nil {
			return nil, err
		}
		if !sparse.IsZero(part) {
			if last := len(extents) - 1; last >= 0 && extents[last].at+extents[last].size == at {
				extents[last].size += int64(len(part))
			} else {
				extents = append(extents, extent{at, int64(len(part))})
			}
		}
		at += int64(len(part))
	}
	return extents, nil
}

const tarBlock = 512

// sparseHeader returns the header of a sparse file, followed by the blocks for extents that do not fit into it. See "Basic Tar Format" in the
// manual of GNU tar, struct oldgnu_header and struct sparse_header.
func sparseHeader(name string, mtime, size int64, extents []extent) []byte {
	const inHeader, inBlock = 4, 21
	stored := int64(0)
	for _, e := range extents {
		stored += e.size
	}
	if n := len(extents); n == 0 || extents[n-1].at+extents[n-1].size < size {
		extents = append(extents, extent{at: size}) // marks the end of a trailing hole
	}

	h := make([]byte, tarBlock)
	copy(h, name)
	tarNumber(h[100:108], 0o644)
	tarNumber(h[108:116], 0) // user
	tarNumber(h[116:124], 0) // group
	tarNumber(h[124:136], stored)
	tarNumber(h[136:148], mtime)
	h[156] = 'S'
	copy(h[257:], "ustar  \x00")
	copy(h[265:], "root")
	copy(h[297:], "root")
	rest := sparseMap(h[386:482], extents, inHeader)
	h[482] = more(rest)
	tarNumber(h[483:495], size)
	copy(h[148:156], "        ") // the checksum is computed with spaces in its own field
	sum := 0
	for _, b := range h {
		sum += int(b)
	}
	copy(h[148:156], fmt.Sprintf("%06o\x00 ", sum))

	out := bytes.NewBuffer(h)
	for len(rest) > 0 {
		b := make([]byte, tarBlock)
		rest = sparseMap(b, rest, inBlock)
		b[504] = more(rest)
		out.Write(b)
	}
	return out.Bytes()
}

// sparseMap writes up to n extents and returns the rest.
func sparseMap(field []byte, extents []extent, n int) []extent {
	n = min(n, len(extents))
	for i, e := range extents[:n] {
		tarNumber(field[24*i:24*i+12], e.at)
		tarNumber(field[24*i+12:24*i+24], e.size)
	}
	return extents[n:]
}

func more(rest []extent) byte {
	if len(rest) > 0 {
		return 1
	}
	return 0
}

// tarNumber writes octal digits and a NUL, or base 256 if the number is too large for them.
func tarNumber(field []byte, n int64) {
	digits := len(field) - 1
	if text := fmt.Sprintf("%0*o", digits, n); len(text) <= digits {
		copy(field, text)
		field[digits] = 0
		return
	}
	clear(field)
	binary.BigEndian.PutUint64(field[len(field)-8:], uint64(n))
	field[0] |= 0x80
}
