package attestation

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"crypto/x509"
	"errors"
	"fmt"

	"github.com/google/go-tpm/legacy/tpm2"
	"github.com/google/go-tpm/legacy/tpm2/credactivation"

	"github.com/strongroom/strongroom/internal/agent/attest"
	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// These limit the work that a node can cause.
const (
	maxCertificates = 16
	maxChain        = 64 << 10
)

// checkEndorsement checks that the key of a quote lives in a TPM that a trusted manufacturer has certified.
func (r *Result) checkEndorsement(ctx context.Context, node *nodeclient.Pinned, key attest.Key, cas []*x509.Certificate) error {
	identity, err := nodeclient.Call[attest.Identity](ctx, node.Node, operator.Identify, messages.IdentifyParameters{}, nodeclient.Options{})
	if err != nil {
		return err
	}
	if identity.Virtual {
		r.warn("The TPM of %s is virtual, so the hypervisor and its backups hold everything that is sealed to it.", node.Address)
	}
	switch {
	case len(identity.Certificates) > maxCertificates || len(identity.Chain) > maxChain:
		return errors.New("the node shows more certificates than a TPM contains")
	case len(identity.Certificates) == 0 && len(cas) > 0:
		return errors.New("the TPM shows no endorsement certificate, although you have named the CAs of your TPMs")
	case len(identity.Certificates) == 0:
		r.warn("The TPM of %s shows no endorsement certificate, so nothing proves that it is genuine.", node.Address)
		return nil
	}
	intermediates, _ := parseChain(identity.Chain)
	var failures []error
	for _, stored := range identity.Certificates {
		if !attest.CanChallenge(stored.Index) {
			continue
		}
		certificate, err := verifyCertificate(stored.Content, intermediates, cas)
		if err == nil {
			err = challenge(ctx, node, key, stored.Index, certificate)
		}
		if err == nil {
			return nil
		}
		failures = append(failures, err)
	}
	if len(failures) == 0 {
		return errors.New("the TPM has endorsement certificates, but none for the standard keys RSA 2048 and P-256, which alone are supported")
	}
	return errors.Join(failures...)
}

// challenge proves that the certified TPM contains the attestation key. Anybody can show a certificate (CVE-2022-1053).
func challenge(ctx context.Context, node *nodeclient.Pinned, key attest.Key, index uint32, certificate *x509.Certificate) error {
	const aesKeySize, sizeField = 16, 2
	name, err := nameOf(key)
	if err != nil {
		return err
	}
	secret := []byte(rand.Text())
	credential, seed, err := credactivation.Generate(name, certificate.PublicKey, aesKeySize, secret)
	if err != nil {
		return fmt.Errorf("cannot encrypt to the endorsement key: %w", err)
	}
	c := &attest.Challenge{Index: index, Credential: credential[sizeField:], Seed: seed[sizeField:]}
	identity, err := nodeclient.Call[attest.Identity](ctx, node.Node, operator.Identify, messages.IdentifyParameters{Challenge: c}, nodeclient.Options{})
	if err == nil && subtle.ConstantTimeCompare(identity.Answer, secret) != 1 {
		err = errors.New("its answer is wrong")
	}
	if err != nil {
		return hints.With(fmt.Errorf("the machine has not proved that its attestation comes from the certified TPM: %w", err),
			"if this happens again, the certificate belongs to another TPM, or the TPM's endorsement seed was replaced")
	}
	return nil
}

// nameOf returns the digest by which a TPM identifies a key. It covers the attributes, so a challenge proves them too.
// Without them, a key in a genuine TPM could sign an invented quote.
func nameOf(key attest.Key) (*tpm2.HashValue, error) {
	const required = tpm2.FlagFixedTPM | tpm2.FlagFixedParent | tpm2.FlagSensitiveDataOrigin | tpm2.FlagRestricted | tpm2.FlagSign
	public, err := tpm2.DecodePublic(key.Public)
	if err != nil {
		return nil, fmt.Errorf("the attestation key is invalid: %w", err)
	}
	if public.Attributes&required != required || public.NameAlg != tpm2.AlgSHA256 {
		return nil, errors.New("the attestation key is not confined to the TPM and to the TPM's own statements")
	}
	name, err := public.Name()
	return name.Digest, err
}
