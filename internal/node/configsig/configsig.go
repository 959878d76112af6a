// Package configsig lets an operator sign a node.hcl that a node keeps on its unencrypted partition, so that the node can
// tell that file from a planted one at its next boot.
package configsig

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/carenewal"
	"github.com/strongroom/strongroom/internal/base/certificates"
)

// Purpose says why a node keeps a node.hcl.
type Purpose string

// The purposes of a voucher.
const (
	Sent     Purpose = "sent"     // an admin has sent it
	Previous Purpose = "previous" // it was in use when a reload began
	// Credential is not about a node.hcl: an admin has sent a credential.
	Credential Purpose = "credential"
)

// signers are the organizational units of the roles that may sign for each purpose.
var signers = map[Purpose][]string{
	Sent:       {"strongroom:admin"},
	Credential: {"strongroom:admin"},
	Previous:   {"strongroom:admin", "strongroom:operator"},
}

// Voucher is an operator's signature of a node.hcl.
type Voucher struct {
	Chain     []byte `json:"chain"` // the operator's certificates, in DER
	Signature []byte `json:"signature"`
}

// statement is what is signed. No handshake of TLS signs a message that begins like it.
func statement(p Purpose, digest string) []byte {
	return fmt.Appendf(nil, "Strongroom keeps a node.hcl\n%s\n%s\n", p, digest)
}

// scheme returns how a key signs.
func scheme(key crypto.PublicKey) (x509.SignatureAlgorithm, crypto.Hash, error) {
	switch key.(type) {
	case *ecdsa.PublicKey:
		return x509.ECDSAWithSHA256, crypto.SHA256, nil
	case *rsa.PublicKey:
		return x509.SHA256WithRSA, crypto.SHA256, nil
	case ed25519.PublicKey:
		return x509.PureEd25519, 0, nil
	}
	return 0, 0, fmt.Errorf("a key of the type %T cannot sign a node.hcl", key)
}

// Sign vouches for the node.hcl with a digest.
func Sign(holder tls.Certificate, p Purpose, digest string) (*Voucher, error) {
	key, ok := holder.PrivateKey.(crypto.Signer)
	if !ok {
		return nil, errors.New("the client's key cannot sign")
	}
	_, hash, err := scheme(key.Public())
	if err != nil {
		return nil, err
	}
	signature, err := crypto.SignMessage(key, rand.Reader, statement(p, digest), hash)
	if err != nil {
		return nil, fmt.Errorf("cannot sign node.hcl: %w", err)
	}
	return &Voucher{Chain: slices.Concat(holder.Certificate...), Signature: signature}, nil
}

// Verify returns an error unless the signer has the role for the purpose, and a certificate of one of the CAs that is
// not revoked. The dates do not count, because a node keeps the file for longer than an operator's certificate lasts.
func (v *Voucher) Verify(p Purpose, digest string, cas []byte, revoked []string) error {
	chain, err := x509.ParseCertificates(v.Chain)
	if err != nil || len(chain) == 0 {
		return errors.New("its signature has no certificate")
	}
	signer := chain[0]
	algorithm, _, err := scheme(signer.PublicKey)
	if err != nil {
		return err
	}
	if err := signer.CheckSignature(algorithm, statement(p, digest), v.Signature); err != nil {
		return fmt.Errorf("its signature is invalid: %w", err)
	}
	path, err := pathTo(cas, chain, revoked)
	if err != nil {
		return fmt.Errorf("its signer is not an operator: %w", err)
	}
	isRevoked := func(c *x509.Certificate) bool { return slices.Contains(revoked, c.SerialNumber.Text(16)) }
	if slices.ContainsFunc(path, isRevoked) {
		return errors.New("its signer's certificate is revoked")
	}
	maySign := func(unit string) bool { return slices.Contains(signers[p], unit) }
	if !slices.ContainsFunc(signer.Subject.OrganizationalUnit, maySign) {
		return errors.New("its signer's role is too weak")
	}
	return nil
}

// pathTo verifies a client's chain at any time at which one of the certificates becomes valid.
func pathTo(cas []byte, chain []*x509.Certificate, revoked []string) ([]*x509.Certificate, error) {
	options := x509.VerifyOptions{
		Roots:         certificates.Pool(cas),
		Intermediates: certificates.Pool(certificates.Encode(chain[1:])),
		KeyUsages:     []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	roots, err := certificates.Parse(cas)
	if err != nil {
		return nil, err
	}
	for _, renewed := range carenewal.In(chain, roots, revoked) {
		options.Roots.AddCert(renewed)
	}
	var errs []error
	for _, c := range slices.Concat(chain, roots) {
		options.CurrentTime = c.NotBefore
		paths, err := chain[0].Verify(options)
		if err == nil {
			return paths[0], nil
		}
		errs = append(errs, err)
	}
	return nil, errs[0] // At the other times, the signer's own dates would hide the reason.
}
