package sparse

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
)

// BlockSize is the size of the blocks of [EachBlock].
const BlockSize = 1 << 20

var zeros [BlockSize]byte

// IsZero reports whether a block contains only zeros.
func IsZero(block []byte) bool { return bytes.Equal(block, zeros[:len(block)]) }

// EachBlock calls do with each block of a file from an offset up to size. It does not read blocks that lie in a hole,
// which most of a disk does. do must not modify or keep the block.
func EachBlock(ctx context.Context, f *os.File, from, size int64, do func(at int64, block []byte, hole bool) error) error {
	buffer := make([]byte, min(BlockSize, size))
	var start, end int64 // of the next range with data
	for at := from; at < size; at += BlockSize {
		err := ctx.Err()
		if err == nil && at >= end {
			start, end, err = Data(f, at)
		}
		if errors.Is(err, io.EOF) {
			start, end = size, size
		} else if err != nil {
			return err
		}
		length := min(BlockSize, size-at)
		block := zeros[:length]
		hole := at+length <= start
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
