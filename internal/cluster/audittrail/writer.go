package audittrail

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"io"
	"regexp"
	"sync"
	"time"

	"filippo.io/age"
	"github.com/klauspost/compress/zstd"

	"github.com/strongroom/strongroom/internal/node/lineage"
)

// Writer seals the pieces of one stream. Its caller stores Key and Head durably.
type Writer struct {
	Key        ed25519.PrivateKey
	Head       Piece // the stream's newest piece; zero at first
	Cluster    string
	Lineage    lineage.ID
	Node       string // the node's name
	NodeID     string
	Recipients []age.Recipient
}

// Sealed is a new piece.
type Sealed struct {
	Piece
	Content []byte // of its file
	Size    int64  // how many bytes of the log it contains
}

// ErrNoEntries means that a log does not contain a whole line.
var ErrNoEntries = errors.New("no entries to seal")

// window bounds the memory for compressing and for reading.
const window = 1 << 20

// Seal returns the piece that follows Head, with the lines at the beginning of a log. It ends at [FullSize], before an
// entry of another day, or before an incomplete line. If no line has a time, the piece gets the time of written. The
// caller advances Head once it has stored the piece.
func (w Writer) Seal(log *io.SectionReader, written time.Time) (Sealed, error) {
	e, err := measure(log)
	if err != nil {
		return Sealed{}, err
	}
	if e.size == 0 {
		return Sealed{}, ErrNoEntries
	}
	piece := w.next(e.first, e.last)
	if e.first.IsZero() {
		piece = w.next(written, written)
	}
	return w.seal(piece, log, e)
}

// SealFinal returns the final piece that follows Head.
func (w Writer) SealFinal(at time.Time) (Sealed, error) {
	piece := w.next(at, at)
	piece.Ends = fingerprint([]byte(w.NodeID))
	return w.seal(piece, bytes.NewReader(nil), extent{})
}

func (w Writer) seal(piece Piece, log io.ReaderAt, e extent) (Sealed, error) {
	body, err := compress(log, e.size)
	if err != nil {
		return Sealed{}, err
	}
	sum := sha256.Sum256(body)
	header := Header{Piece: piece.stem(), Previous: w.Head, Cluster: w.Cluster, NodeID: w.NodeID, Key: w.publicKey(), Lines: e.lines, SHA256: sum[:]}
	frame, err := header.frame(w.Key)
	if err != nil {
		return Sealed{}, err
	}
	content, err := encrypt(w.Recipients, frame, body)
	if err != nil {
		return Sealed{}, err
	}
	piece.Sum = fingerprint(content)
	return Sealed{Piece: piece, Content: content, Size: e.size}, nil
}

// Lost returns a piece that follows Head and has no file. With it as Head, readers see that entries up to that time are
// missing.
func (w Writer) Lost(until time.Time) Piece {
	piece := w.next(until, until)
	piece.Sum = fingerprint(nil)
	return piece
}

var unfitForName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`[^A-Za-z0-9._-]|^$`) })

func (w Writer) next(first, last time.Time) Piece {
	node := unfitForName().ReplaceAllString(w.Node, "-")
	return Piece{
		First:   inSeconds(first),
		Last:    inSeconds(last),
		Node:    node[:min(len(node), 64)],
		Lineage: w.Lineage,
		Stream:  w.Stream(),
		Number:  w.Head.Number + 1,
		After:   w.Head.Last,
	}
}

// Stream returns the name of the stream that Key signs.
func (w Writer) Stream() string { return fingerprint(w.publicKey()) }

func (w Writer) publicKey() ed25519.PublicKey { return w.Key.Public().(ed25519.PublicKey) }

// compress fails if the log has become shorter than size.
func compress(log io.ReaderAt, size int64) ([]byte, error) {
	var body bytes.Buffer
	compressor, err := zstd.NewWriter(&body, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithWindowSize(window), zstd.WithEncoderConcurrency(1))
	if err != nil {
		return nil, err
	}
	if _, err := io.CopyN(compressor, io.NewSectionReader(log, 0, size), size); err != nil {
		return nil, err
	}
	if err := compressor.Close(); err != nil {
		return nil, err
	}
	return body.Bytes(), nil
}

func encrypt(recipients []age.Recipient, parts ...[]byte) ([]byte, error) {
	var content bytes.Buffer
	encrypter, err := age.Encrypt(&content, recipients...)
	if err != nil {
		return nil, err
	}
	for _, part := range parts {
		if _, err := encrypter.Write(part); err != nil {
			return nil, err
		}
	}
	if err := encrypter.Close(); err != nil {
		return nil, err
	}
	return content.Bytes(), nil
}
