package image

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"os"

	"github.com/strongroom/strongroom/internal/base/disk/sparse"
)

var zeros [mebibyte]byte

func allZero(b []byte) bool { return bytes.Equal(b, zeros[:len(b)]) }

// eachBlock calls do with each mebibyte of a file from an offset up to size. It does not read blocks that lie in a hole,
// which most of a disk does. do must not modify or keep the block.
func eachBlock(ctx context.Context, f *os.File, from, size int64, do func(at int64, block []byte, hole bool) error) error {
	buffer := make([]byte, mebibyte)
	var start, end int64 // of the next range with data
	for at := from; at < size; at += mebibyte {
		err := ctx.Err()
		if err == nil && at >= end {
			if start, end, err = sparse.Data(f, at); errors.Is(err, io.EOF) {
				start, end, err = size, size, nil
			}
		}
		if err != nil {
			return err
		}
		length := min(mebibyte, size-at)
		block, hole := zeros[:length], at+length <= start
		if !hole {
			block = buffer[:length]
			if _, err := f.ReadAt(block, at); err != nil {
				return err
			}
		}
		if err := do(at, block, hole); err != nil {
			return err
		}
	}
	return nil
}

// hashSparse returns the SHA-256 of the first size bytes of a file.
func hashSparse(ctx context.Context, f *os.File, size int64) (string, error) {
	hash := sha256.New()
	err := writeSparse(ctx, hash, f, 0, size)
	return hex.EncodeToString(hash.Sum(nil)), err
}

// writeSparse writes a part of a file to w, with zeros for its holes.
func writeSparse(ctx context.Context, w io.Writer, f *os.File, from, to int64) error {
	return eachBlock(ctx, f, from, to, func(_ int64, block []byte, _ bool) error {
		_, err := w.Write(block)
		return err
	})
}

// copySparse copies the first size bytes of a file, and leaves holes for blocks of zeros.
func copySparse(ctx context.Context, out, in *os.File, size int64) error {
	err := eachBlock(ctx, in, 0, size, func(at int64, block []byte, hole bool) (err error) {
		if !hole && !allZero(block) {
			_, err = out.WriteAt(block, at)
		}
		return err
	})
	if err != nil {
		return err
	}
	return out.Truncate(size)
}
