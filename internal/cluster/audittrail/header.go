package audittrail

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"slices"

	"github.com/klauspost/compress/zstd"

	"github.com/strongroom/strongroom/internal/base/stored"
)

// Header is the signed beginning of a piece.
type Header struct {
	Piece    string            `json:"piece"`             // the name up to the checksum
	Previous Piece             `json:"previous,omitzero"` // its name contains its checksum
	Cluster  string            `json:"cluster"`
	NodeID   string            `json:"node_id"`
	Key      ed25519.PublicKey `json:"key"`
	Lines    int               `json:"lines"`
	SHA256   []byte            `json:"sha256"` // of the compressed lines, which follow the header
}

var headerFormat = stored.Format[Header]{Schema: "strongroom.audit-piece/v1"}

// signatureContext keeps a signature from being valid for anything else.
const signatureContext = "strongroom audit piece\n"

// frame returns a skippable frame of zstd that contains the header, and then its signature.
func (h Header) frame(key ed25519.PrivateKey) ([]byte, error) {
	document, err := headerFormat.Encode(h, nil)
	if err != nil {
		return nil, err
	}
	signature := ed25519.Sign(key, slices.Concat([]byte(signatureContext), document))
	frame := zstd.Header{Skippable: true, SkippableSize: uint32(len(document) + len(signature))}
	start, err := frame.AppendTo(nil)
	if err != nil {
		return nil, err
	}
	return slices.Concat(start, document, signature), nil
}

// cutHeader returns the header of a decrypted piece if the key that it names has signed it, and what follows.
func cutHeader(plain []byte) (Header, []byte, error) {
	var frame zstd.Header
	rest, err := frame.DecodeAndStrip(plain)
	size := int(frame.SkippableSize)
	if err != nil || !frame.Skippable || size < ed25519.SignatureSize || size > len(rest) {
		return Header{}, nil, fmt.Errorf("%w: it has no signed header", ErrDamaged)
	}
	document := rest[:size-ed25519.SignatureSize]
	signature := rest[len(document):size]
	h, err := headerFormat.Decode(document)
	if errors.Is(err, stored.ErrNewer) {
		return Header{}, nil, err
	}
	if err != nil || len(h.Key) != ed25519.PublicKeySize {
		return Header{}, nil, fmt.Errorf("%w: its header is invalid", ErrDamaged)
	}
	if !ed25519.Verify(h.Key, slices.Concat([]byte(signatureContext), document), signature) {
		return Header{}, nil, fmt.Errorf("%w: the signature of its header is invalid", ErrDamaged)
	}
	return h, rest[size:], nil
}
