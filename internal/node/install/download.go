package install

import (
	"bufio"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/zstd"

	"github.com/strongroom/strongroom/internal/base/fetch"
	"github.com/strongroom/strongroom/internal/base/hints"
)

// PackedSuffix turns the name of a disk image into that of its compressed copy.
const PackedSuffix = ".zst"

// window is the memory that unpacking may take.
const window = 8 << 20

// Pack compresses a disk image. Its content is compressed already, so a higher level would gain nothing.
func Pack(w io.Writer, image io.Reader) error {
	packer, err := zstd.NewWriter(w, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithWindowSize(window))
	if err != nil {
		return err
	}
	_, err = io.Copy(packer, image)
	return errors.Join(err, packer.Close())
}

// unpack calls take with the disk image that [Pack] has compressed.
func unpack(packed io.Reader, take func(io.Reader) error) error {
	decoder, err := zstd.NewReader(packed, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(window))
	if err != nil {
		return err
	}
	defer decoder.Close()
	return take(decoder)
}

// Download is the source of [Write] for an image on a server.
type Download struct {
	Order   Order
	Fetcher fetch.Fetcher
	Roots   *x509.CertPool
	Log     func(string)
}

// Fetch downloads the compressed copy of the image, or the image itself if the server has no such copy. [Write]
// verifies the result in both cases, and limits its size.
func (d Download) Fetch(ctx context.Context, take func(io.Reader) error) error {
	unpacking := false
	err := d.Fetcher.Stream(ctx, d.Order.URL+PackedSuffix, d.Roots, fetch.AnySize, func(packed io.Reader) error {
		return unpack(packed, func(unpacked io.Reader) error {
			image := bufio.NewReader(unpacked)
			if _, err := image.Peek(1); err != nil { // Some servers answer with a page in place of a missing file.
				return err
			}
			unpacking = true
			return take(image)
		})
	})
	if unpacking {
		return err
	}
	plainErr := d.Fetcher.Stream(ctx, d.Order.URL, d.Roots, d.Order.Image.Size, func(image io.Reader) error {
		d.Log(fmt.Sprintf("downloading the image without compression: %v", hints.Render(err)))
		return take(image)
	})
	if plainErr != nil {
		return errors.Join(err, plainErr) // The server needs only one of the files.
	}
	return nil
}
