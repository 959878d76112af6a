package image

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"os"

	"golang.org/x/sync/errgroup"

	"github.com/strongroom/strongroom/internal/base/sparse"
)

var zeros [mebibyte]byte

func allZero(b []byte) bool { return bytes.Equal(b, zeros[:len(b)]) }

// extent is a range with data.
type extent struct{ at, size int64 }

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
		if errors.Is(err, io.EOF) || data >= size {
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
		if !allZero(part) {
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

// copySparse copies the first size bytes of a file, leaves holes for blocks of zeros, and returns their SHA-256. The digest takes longest and cannot be
// split, so it has a processor to itself.
func copySparse(ctx context.Context, out, in *os.File, size int64) (string, error) {
	extents, err := dataExtents(ctx, in, size)
	if err != nil {
		return "", err
	}
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error {
		buffer := make([]byte, mebibyte)
		for _, e := range extents {
			if _, err := io.CopyBuffer(io.NewOffsetWriter(out, e.at), io.NewSectionReader(in, e.at, e.size), buffer); err != nil {
				return err
			}
		}
		return out.Truncate(size)
	})
	var sum string
	group.Go(func() (err error) {
		sum, err = digestSparse(ctx, in, extents, size)
		return err
	})
	err = group.Wait()
	return sum, err
}

// digestSparse returns the SHA-256 of a file without reading the zeros between its extents.
func digestSparse(ctx context.Context, f *os.File, extents []extent, size int64) (string, error) {
	hash, at := sha256.New(), int64(0)
	zerosUntil := func(end int64) {
		for ; at < end && ctx.Err() == nil; at += mebibyte {
			hash.Write(zeros[:min(mebibyte, end-at)])
		}
	}
	for _, e := range extents {
		zerosUntil(e.at)
		if _, err := io.Copy(hash, io.NewSectionReader(f, e.at, e.size)); err != nil {
			return "", err
		}
		at = e.at + e.size
	}
	zerosUntil(size)
	return hex.EncodeToString(hash.Sum(nil)), ctx.Err()
}
