package keyshares

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/base/stored"
)

// EnvelopeSchema is the schema of an [Envelope].
const EnvelopeSchema = "strongroom.envelope/v1"

var envelopeFormat = stored.Format[Envelope]{Schema: EnvelopeSchema, Secret: true}

// MaxEnvelope is the maximum size of an [Envelope] in JSON.
const MaxEnvelope = 256 << 10

// The kinds of secrets.
const (
	UnsealKey     = "unseal"
	RecoveryKey   = "recovery"
	WrappingToken = "wrapping-token"
	RootToken     = "root-token"
)

// Envelope is an encrypted secret for one person, with its purpose.
type Envelope struct {
	Schema     string `json:"schema"`
	Cluster    string `json:"cluster"`
	Node       string `json:"node"`
	What       string `json:"what"` // "share alice", "provisioner", "root-token alice"
	Kind       string `json:"kind"`
	Threshold  int    `json:"threshold,omitempty"` // number of shares that are required
	Shares     int    `json:"shares,omitempty"`    // number of shares that exist
	Expires    string `json:"expires,omitempty"`
	Encryption string `json:"encryption"` // "age": ASCII armor; "pgp": base64 of an OpenPGP message with the share in hex
	Recipient  string `json:"recipient"`  // the age recipient, or the SHA-256 of the OpenPGP key
	Ciphertext string `json:"ciphertext"`

	// An old envelope has none of the following fields.

	Made    time.Time `json:"made,omitzero"`
	Holders []Holder  `json:"holders,omitempty"`
	// Ceremony is the id of the [Ceremony] that has made the secret. It is empty for the secrets of the bootstrap.
	Ceremony string `json:"ceremony,omitempty"`
	// Replaces is the Ceremony of the shares that were valid before these.
	Replaces string `json:"replaces,omitempty"`
	// Storage is [raftdata.Keys.Digest] after the bootstrap. It tells the first shares of two clusters with one name apart.
	Storage string `json:"storage,omitempty"`
	// Check is the SHA-256 of the secret's [Receipt].
	Check string `json:"check,omitempty"`

	File    string `json:"-"` // that it was read from
	unknown string // see [stored.Format.Unknown]
}

// ParseEnvelope reads an envelope, as any editor or shell may have saved it. Its error quotes nothing of the content,
// which may be a share in the clear.
func ParseEnvelope(content []byte) (Envelope, error) {
	e, err := envelopeFormat.Decode(content)
	if errors.Is(err, stored.ErrNewer) {
		return Envelope{}, err
	}
	if err != nil {
		return Envelope{}, errors.New("it is not an encrypted share in JSON, or it is incomplete")
	}
	e.unknown = envelopeFormat.Unknown(content)
	return e, e.Validate()
}

// Validate checks the fields that become file names and messages.
func (e Envelope) Validate() error {
	switch {
	case e.Schema != EnvelopeSchema:
		return errors.New("its schema is not " + EnvelopeSchema)
	case !names.IsName(e.Owner()) || !names.IsName(e.Kind) || !names.IsName(e.Cluster) || e.Ciphertext == "":
		return errors.New("its owner, its kind, its cluster or its ciphertext is missing or invalid")
	}
	return nil
}

// Bytes returns the envelope as a file.
func (e Envelope) Bytes() ([]byte, error) {
	return envelopeFormat.Encode(e, []byte(e.unknown))
}

// IsShare reports whether the secret is a key share, and not a token.
func (e Envelope) IsShare() bool { return e.Kind == UnsealKey || e.Kind == RecoveryKey }

// Owner is the name of the holder, or "provisioner".
func (e Envelope) Owner() string { return e.What[strings.LastIndex(e.What, " ")+1:] }

// Roster returns the holders of the set that a share belongs to. It may have only the threshold.
func (e Envelope) Roster() Roster { return Roster{e.Threshold, e.Holders} }

// ID identifies the envelope among all others.
func (e Envelope) ID() string { return digest(e.Ciphertext)[:12] }

// FileName is the name of the envelope's file on a node and on a workstation.
func (e Envelope) FileName() string { return e.Kind + "-" + e.Owner() + "-" + e.ID() + envelopeSuffix }

// String describes the secret within a sentence.
func (e Envelope) String() string {
	switch e.Kind {
	case WrappingToken:
		return "the provisioner's token"
	case RootToken:
		return "the root token for " + e.Owner()
	}
	return "the share of " + e.Owner()
}

// Receipt shows that its sender knows a secret, without revealing it. Shares and tokens are random, so they cannot be
// guessed from it.
func Receipt(secret []byte) string { return digest("strongroom.receipt/v1\n" + string(secret)) }

// Accepts reports whether a [Receipt] is that of the envelope's secret.
func (e Envelope) Accepts(receipt string) bool { return digest(receipt) == e.Check }

func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:])
}
