package audittrail

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"

	"filippo.io/age"
	"github.com/klauspost/compress/zstd"
)

// Opened is a piece that has been decrypted and verified, and is still compressed.
type Opened struct {
	Header
	body []byte
}

// Open decrypts a piece's file, and verifies that its stream's key has signed that name and all lines. The error is
// [ErrDamaged], or an [age.NoIdentityMatchError] if the piece is for other keys. The caller has run [Piece.Check], as
// [Store.Get] does, so that damage is not mistaken for a wrong key.
func Open(p Piece, content []byte, identities ...age.Identity) (Opened, error) {
	decrypter, err := age.Decrypt(bytes.NewReader(content), identities...)
	if errors.As(err, new(*age.NoIdentityMatchError)) {
		return Opened{}, err
	}
	if err != nil {
		return Opened{}, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	plain := bytes.NewBuffer(make([]byte, 0, len(content)+bytes.MinRead))
	if _, err := plain.ReadFrom(decrypter); err != nil {
		return Opened{}, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	header, body, err := cutHeader(plain.Bytes())
	if err != nil {
		return Opened{}, err
	}
	sum := sha256.Sum256(body)
	switch {
	case fingerprint(header.Key) != p.Stream:
		return Opened{}, fmt.Errorf("%w: another key than its node's has signed it", ErrDamaged)
	case header.Piece != p.stem():
		return Opened{}, fmt.Errorf("%w: it was written under another name", ErrDamaged)
	case !bytes.Equal(header.SHA256, sum[:]):
		return Opened{}, fmt.Errorf("%w: its entries are not those that its node has signed", ErrDamaged)
	}
	return Opened{header, body}, nil
}

// Decompressor reads the lines of one piece after another, and keeps its buffers between them.
type Decompressor struct {
	decoder *zstd.Decoder
}

// Lines returns a piece's lines, each of which ends with a newline. The reader is valid until the next call.
func (d *Decompressor) Lines(o Opened) (io.Reader, error) {
	if d.decoder == nil {
		// With a concurrency of 1, the decoder starts no goroutine, and need not be closed.
		decoder, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(8*window), zstd.WithDecoderLowmem(false))
		if err != nil {
			return nil, err
		}
		d.decoder = decoder
	}
	if err := d.decoder.Reset(bytes.NewReader(o.body)); err != nil {
		return nil, err
	}
	return d.decoder, nil
}
