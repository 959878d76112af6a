package slotwriter

import (
	"crypto"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/catalogue/slotstate"
)

const maxSignatures = 16

// Offer is what a trusted key has stated about an image.
type Offer struct {
	slotstate.Image
	sizes      Sizes
	validUntil time.Time
	profile    string // "vault/metal"
	parameters map[string]string
	kernel     kernel
	manifest   manifest
}

// kernel is a unified kernel image in the statement's measurements. The digests are SHA-256 in hex.
type kernel struct {
	Name         string `json:"name"`
	SHA256       string `json:"sha256"`
	Authenticode string `json:"authenticode"`
	Certificate  string `json:"certificate"`
	PolicyKey    string `json:"policy_key"`
}

type manifest struct {
	Architecture string        `json:"architecture"`
	FeatureLevel feature.Level `json:"feature_level"`
	Slots        *struct {
		ServerRelease string `json:"server_release"`
	} `json:"slots"`
}

// The types that package statement writes. A node cannot use that package, whose libraries would cost it megabytes.
const (
	payloadType   = "application/vnd.in-toto+json"
	predicateType = "https://github.com/strongroom/strongroom/attestation/image/v1"
)

// payload is the part of a statement that a node needs. Unknown fields are ignored, because the image is usually newer
// than the node.
type payload struct {
	PredicateType string    `json:"predicateType"`
	Subjects      []subject `json:"subject"`
	Predicate     struct {
		slotstate.Image
		ValidUntil   time.Time         `json:"valid_until"`
		Profile      string            `json:"profile"`
		Parameters   map[string]string `json:"parameters"`
		Measurements struct {
			Kernels []kernel `json:"kernels"`
		} `json:"measurements"`
	} `json:"predicate"`
}

type subject struct {
	Name   string            `json:"name"`
	Digest map[string]string `json:"digest"`
}

// ReadOffer reads the statement and the manifest from the stream, and verifies them with the keys.
func ReadOffer(stream io.Reader, sizes Sizes, keys []crypto.PublicKey) (*Offer, error) {
	if err := sizes.Validate(); err != nil {
		return nil, err
	}
	documents := make([]byte, sizes.Statement+sizes.Manifest)
	if _, err := io.ReadFull(stream, documents); err != nil {
		return nil, fmt.Errorf("cannot read the statement and the manifest: %w", err)
	}
	signed, err := open(documents[:sizes.Statement], keys)
	if err != nil {
		return nil, err
	}
	var s payload
	if err := json.Unmarshal(signed, &s); err != nil {
		return nil, fmt.Errorf("cannot read the statement: %w", err)
	}
	p, listed := s.Predicate, documents[sizes.Statement:]
	sum := digest.Bytes(listed)
	isManifest := func(f subject) bool { return f.Name == "manifest.json" && f.Digest["sha256"] == sum }
	disk := slices.IndexFunc(p.Measurements.Kernels, func(k kernel) bool { return k.Name == "disk" })
	switch {
	case s.PredicateType != predicateType:
		return nil, fmt.Errorf("the statement has the unsupported type %.100q", s.PredicateType)
	case len(p.RootHash) != 64 || strings.Trim(p.RootHash, "0123456789abcdef") != "" || disk < 0:
		return nil, errors.New("the statement names no root hash, or no kernel for a disk")
	case !slices.ContainsFunc(s.Subjects, isManifest):
		return nil, hints.With(errors.New("the manifest is not the one that the statement lists"), verifyHint)
	}
	o := &Offer{Image: p.Image, sizes: sizes, validUntil: p.ValidUntil, profile: p.Profile, parameters: p.Parameters,
		kernel: p.Measurements.Kernels[disk]}
	if err := json.Unmarshal(listed, &o.manifest); err != nil {
		return nil, fmt.Errorf("cannot read the manifest: %w", err)
	}
	return o, nil
}

const verifyHint = "check the image's files with imagebuild verify"

// open returns the payload of a DSSE envelope that one of the keys has signed.
func open(content []byte, keys []crypto.PublicKey) ([]byte, error) {
	var envelope struct {
		Type       string `json:"payloadType"`
		Payload    []byte `json:"payload"`
		Signatures []struct {
			Made []byte `json:"sig"`
		} `json:"signatures"`
	}
	if err := json.Unmarshal(content, &envelope); err != nil {
		return nil, fmt.Errorf("cannot read the statement: %w", err)
	}
	if envelope.Type != payloadType || len(envelope.Signatures) > maxSignatures {
		return nil, errors.New("cannot read the statement: it is not the statement of a bake")
	}
	var trusted []string
	for _, key := range keys {
		for _, s := range envelope.Signatures {
			if signature.Verify(key, payloadType, envelope.Payload, s.Made) == nil {
				return envelope.Payload, nil
			}
		}
		fingerprint, _ := signature.Fingerprint(key) // the key was parsed, so it can be encoded
		trusted = append(trusted, fingerprint)
	}
	return nil, hints.With(
		fmt.Errorf("the image is not signed with a key that this node trusts, which are: %s", strings.Join(trusted, ", ")),
		"sign it with such a key; to change keys, first upgrade to an image that lists the new key in its slots block")
}
