package images

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/klauspost/compress/zstd"

	"github.com/strongroom/strongroom/internal/base/disk/sparse"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/image/statement"
)

// An archive is a tar file in zstd. Its first member is the image's signed statement, and the others are the statement's
// files in the statement's order. Each block is a frame of its own, so that the holes of a disk cost no work.

// maxWindow limits the memory that an archive can claim.
const maxWindow = 8 * sparse.BlockSize

// frameWriter compresses each write of at most one block into a frame.
type frameWriter struct {
	to               io.Writer
	encoder          *zstd.Encoder
	frame, zeroFrame []byte
}

func (w *frameWriter) Write(block []byte) (int, error) {
	_, err := w.to.Write(w.compress(block))
	return len(block), err
}

func (w *frameWriter) compress(block []byte) []byte {
	isZeroBlock := len(block) == sparse.BlockSize && sparse.IsZero(block)
	if !isZeroBlock {
		w.frame = w.encoder.EncodeAll(block, w.frame[:0])
		return w.frame
	}
	if w.zeroFrame == nil {
		w.zeroFrame = w.encoder.EncodeAll(block, nil)
	}
	return w.zeroFrame
}

// pack writes the archive of the image in a folder. It compares only the sizes of the files with the statement.
func pack(ctx context.Context, to io.Writer, folder string, v verifier) error {
	signed, files, err := v.readStatement(ctx, folder)
	if err != nil {
		return err
	}
	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1),
		zstd.WithWindowSize(sparse.BlockSize))
	if err != nil {
		return err
	}
	archive := tar.NewWriter(&frameWriter{to: to, encoder: encoder})
	for _, file := range slices.Insert(files, 0, statement.Subject{Name: statement.FileName, Size: int64(len(signed))}) {
		if err := packFile(ctx, archive, folder, file); err != nil {
			return err
		}
	}
	return archive.Close()
}

func packFile(ctx context.Context, archive *tar.Writer, folder string, file statement.Subject) error {
	f, err := os.Open(filepath.Join(folder, file.Name))
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if info.Size() != file.Size {
		return errChanged(f.Name())
	}
	if err := archive.WriteHeader(&tar.Header{Name: file.Name, Size: file.Size, Mode: 0o644}); err != nil {
		return err
	}
	return sparse.EachBlock(ctx, f, 0, file.Size, func(_ int64, block []byte, _ bool) error {
		_, err := archive.Write(block)
		return err
	})
}

// unpack writes and verifies the files of an archive. It takes all names and sizes from the verified statement.
func unpack(ctx context.Context, from io.Reader, folder string, v verifier) error {
	decoder, err := zstd.NewReader(from, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow))
	if err != nil {
		return err
	}
	defer decoder.Close()
	archive := tar.NewReader(decoder)
	if _, err := archive.Next(); err != nil {
		return err
	}
	signed, err := text.ReadAll(archive, statement.MaxSize)
	if err != nil {
		return err
	}
	files, err := v.filesOf(ctx, signed)
	if err != nil {
		return err
	}
	for _, file := range files {
		if err := unpackFile(ctx, archive, folder, file); err != nil {
			return err
		}
	}
	return os.WriteFile(filepath.Join(folder, statement.FileName), signed, 0o644)
}

func unpackFile(ctx context.Context, archive *tar.Reader, folder string, file statement.Subject) error {
	header, err := archive.Next()
	if err != nil {
		return fmt.Errorf("read %s: %w", file.Name, err)
	}
	if header.Name != file.Name || header.Size != file.Size {
		return errChanged(file.Name)
	}
	path := filepath.Join(folder, file.Name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := checkContent(ctx, io.TeeReader(archive, holeWriter{f}), file); err != nil {
		return err
	}
	return errors.Join(f.Truncate(file.Size), f.Sync())
}

// holeWriter leaves holes in a new file instead of writing zeros.
type holeWriter struct{ file *os.File }

func (w holeWriter) Write(content []byte) (_ int, err error) {
	for block := range slices.Chunk(content, sparse.BlockSize) {
		if sparse.IsZero(block) {
			_, err = w.file.Seek(int64(len(block)), io.SeekCurrent)
		} else {
			_, err = w.file.Write(block)
		}
		if err != nil {
			return 0, err
		}
	}
	return len(content), nil
}
