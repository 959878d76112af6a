package statement

import (
	"context"
	"crypto"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/secure-systems-lab/go-securesystemslib/dsse"

	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/base/strictjson"
)

// signer adapts a key to the DSSE library.
type signer struct{ key crypto.Signer }

func (s signer) Sign(_ context.Context, encoded []byte) ([]byte, error) {
	return signature.SignEncoded(s.key, encoded)
}
func (s signer) KeyID() (string, error) { return signature.Fingerprint(s.key.Public()) }

type verifier struct{ key crypto.PublicKey }

func (v verifier) Verify(_ context.Context, encoded, made []byte) error {
	return signature.VerifyEncoded(v.key, encoded, made)
}
func (v verifier) KeyID() (string, error)   { return signature.Fingerprint(v.key) }
func (v verifier) Public() crypto.PublicKey { return v.key }

// Sign returns a statement in a signed DSSE envelope, the content of the file FileName.
func Sign(ctx context.Context, s Statement, key crypto.Signer) ([]byte, error) {
	payload, err := s.marshal()
	if err != nil {
		return nil, fmt.Errorf("cannot write the statement: %w", err)
	}
	if _, err := parse(payload); err != nil {
		return nil, fmt.Errorf("cannot write the statement: %w", err)
	}
	envelope, err := dsse.NewEnvelopeSigner(signer{key})
	if err != nil {
		return nil, err
	}
	signed, err := envelope.SignPayload(ctx, PayloadType, payload)
	if err != nil {
		return nil, fmt.Errorf("cannot sign the statement: %w", err)
	}
	text, err := json.MarshalIndent(signed, "", "  ")
	return append(text, '\n'), err
}

// Envelope is a statement with unverified signatures.
type Envelope struct {
	Statement Statement
	Keys      []string // key ids in the signatures
	envelope  dsse.Envelope
}

// MaxSize is the size limit of a statement.
const MaxSize = 4 << 20

// Parse parses an envelope and its statement without verifying signatures.
func Parse(text []byte) (*Envelope, error) {
	e := &Envelope{}
	if len(text) > MaxSize {
		return nil, fmt.Errorf("cannot read the statement: larger than %d bytes", MaxSize)
	}
	if err := strictjson.Document(text, &e.envelope); err != nil {
		return nil, fmt.Errorf("cannot read the statement: %w", err)
	}
	if e.envelope.PayloadType != PayloadType {
		return nil, fmt.Errorf("cannot read the statement: payload type is %q, want %q", e.envelope.PayloadType, PayloadType)
	}
	payload, err := e.envelope.DecodeB64Payload()
	if err != nil {
		return nil, fmt.Errorf("cannot read the statement: %w", err)
	}
	if e.Statement, err = parse(payload); err != nil {
		return nil, fmt.Errorf("cannot read the statement: %w", err)
	}
	for _, s := range e.envelope.Signatures {
		e.Keys = append(e.Keys, s.KeyID)
	}
	return e, nil
}

// Verify returns the fingerprint of the first key that has signed the statement.
func (e *Envelope) Verify(ctx context.Context, keys ...crypto.PublicKey) (string, error) {
	if len(e.envelope.Signatures) == 0 {
		return "", errors.New("not signed")
	}
	var trusted []string
	for _, key := range keys {
		fingerprint, err := signature.Fingerprint(key)
		if err != nil {
			return "", err
		}
		trusted = append(trusted, fingerprint)
		one, err := dsse.NewEnvelopeVerifier(verifier{key})
		if err != nil {
			return "", err
		}
		if accepted, err := one.Verify(ctx, &e.envelope); err == nil && len(accepted) == 1 {
			return fingerprint, nil
		}
	}
	for _, id := range e.Keys {
		if slices.Contains(trusted, id) {
			return "", fmt.Errorf("invalid signature: the statement was changed after it was signed with key %s", id)
		}
	}
	return "", fmt.Errorf("unknown key: signed with %s, but trusted is %s", strings.Join(e.Keys, ", "), strings.Join(trusted, ", "))
}
