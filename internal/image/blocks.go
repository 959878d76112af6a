package image

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"os"

	"github.com/strongroom/strongroom/internal/base/disk/sparse"
)

// hashSparse returns the SHA-256 of the first size bytes of a file.
func hashSparse(ctx context.Context, f *os.File, size int64) (string, error) {
	hash := sha256.New()
	err := writeSparse(ctx, hash, f, 0, size)
	return hex.EncodeToString(hash.Sum(nil)), err
}

// writeSparse writes a part of a file to w, with zeros for its holes.
func writeSparse(ctx context.Context, w io.Writer, f *os.File, from, to int64) error {
	return sparse.EachBlock(ctx, f, from, to, func(_ int64, block []byte, _ bool) error {
		_, err := w.Write(block)
		return err
	})
}

// copySparse copies the first size bytes of a file, and leaves holes for blocks of zeros.
func copySparse(ctx context.Context, out, in *os.File, size int64) error {
	err := sparse.EachBlock(ctx, in, 0, size, func(at int64, block []byte, hole bool) (err error) {
		if !hole && !sparse.IsZero(block) {
			_, err = out.WriteAt(block, at)
		}
		return err
	})
	if err != nil {
		return err
	}
	return out.Truncate(size)
}
