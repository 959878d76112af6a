package keyshares

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"filippo.io/age"
	"filippo.io/age/armor"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
)

// purposeStanza names a further entry in age's header, which age authenticates and otherwise ignores. It ties the
// ciphertext to its envelope. Without it, one cluster could pass another's share off as its own, and would then be given
// that share in the clear.
const purposeStanza = "strongroom-purpose"

// maxSecret is far more than a share or a token has.
const maxSecret = 4 << 10

// ErrOtherIdentity is the error of an envelope that is encrypted to somebody else.
var ErrOtherIdentity = errors.New("it is encrypted to another key")

func (e Envelope) purpose() string {
	fields := []string{e.Cluster, e.What, e.Kind, e.Ceremony, fmt.Sprint(e.Threshold)}
	for _, h := range e.Holders {
		fields = append(fields, h.Name, h.Key)
	}
	return digest(strings.Join(fields, "\x00"))
}

// Encrypt returns the envelope with a secret, which is encrypted to its Recipient.
func (e Envelope) Encrypt(secret []byte) (Envelope, error) {
	recipient, err := agekey.Parse(e.Recipient)
	if err != nil {
		return Envelope{}, fmt.Errorf("encrypt %s: %w", e, err)
	}
	var out strings.Builder
	armored := armor.NewWriter(&out)
	w, err := age.Encrypt(armored, withPurpose{recipient, e.purpose()})
	if err != nil {
		return Envelope{}, fmt.Errorf("encrypt %s: %w", e, err)
	}
	_, err = w.Write(secret)
	if err := errors.Join(err, w.Close(), armored.Close()); err != nil {
		return Envelope{}, fmt.Errorf("encrypt %s: %w", e, err)
	}
	e.Schema = EnvelopeSchema
	e.Encryption = "age"
	e.Ciphertext = out.String()
	e.Check = digest(Receipt(secret))
	return e, nil
}

type withPurpose struct {
	recipient age.Recipient
	purpose   string
}

func (w withPurpose) Wrap(fileKey []byte) ([]*age.Stanza, error) {
	stanzas, err := w.recipient.Wrap(fileKey)
	return append(stanzas, &age.Stanza{Type: purposeStanza, Args: []string{w.purpose}}), err
}

// Decrypt returns the secret, which the caller wipes.
func (e Envelope) Decrypt(identities []age.Identity) ([]byte, error) {
	if e.Encryption != "age" {
		return nil, hints.With(fmt.Errorf("%s is not encrypted with age", e),
			"decrypt it with gpg, and pass the result on standard input, as in imagebuild unseal --share -")
	}
	header := &headerReader{identities: identities}
	r, err := age.Decrypt(armor.NewReader(strings.NewReader(e.Ciphertext)), header)
	if header.err != nil {
		return nil, fmt.Errorf("decrypt %s: %w", e, header.err)
	}
	var secret []byte
	if err == nil {
		secret, err = text.ReadAll(r, maxSecret)
	}
	ofEarlierRelease := e.Check == "" && header.purpose == nil
	intact := e.Accepts(Receipt(secret)) && slices.Equal(header.purpose, []string{e.purpose()})
	if err != nil || !ofEarlierRelease && !intact {
		clear(secret)
		return nil, hints.With(fmt.Errorf("%s is damaged, or contains another secret than it says", e),
			"use another copy of the file; otherwise the other holders can make new shares with imagebuild rekey")
	}
	return secret, nil
}

// headerReader tries identities, and keeps their failure apart from that of a damaged file.
type headerReader struct {
	identities []age.Identity
	purpose    []string
	err        error
}

func (h *headerReader) Unwrap(all []*age.Stanza) ([]byte, error) {
	var stanzas []*age.Stanza
	for _, s := range all {
		if s.Type == purposeStanza {
			h.purpose = s.Args
			continue
		}
		stanzas = append(stanzas, s)
	}
	failure := ErrOtherIdentity
	for _, identity := range h.identities {
		fileKey, err := identity.Unwrap(stanzas)
		if err == nil {
			return fileKey, nil
		}
		if !errors.Is(err, age.ErrIncorrectIdentity) {
			failure = err
		}
	}
	h.err = failure
	return nil, failure
}
