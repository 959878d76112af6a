package keyring

import (
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// Pair is a certificate with its key.
type Pair struct {
	Chain []*x509.Certificate // the node's certificate comes first
	Key   reference.Secret    // in PEM

	required []string // the names that node.hcl required when the node got the certificate
}

// NewPair checks that a chain and a key in PEM belong together. required are the names that the certificate contains
// only because of node.hcl.
func NewPair(chain []byte, key reference.Secret, required []string) (Pair, error) {
	certs, err := certificates.Parse(chain)
	if err != nil {
		return Pair{}, err
	}
	p := Pair{Chain: certs, Key: key, required: required}
	_, err = p.TLS()
	return p, err
}

// PEM returns the chain.
func (p Pair) PEM() []byte { return certificates.Encode(p.Chain) }

// TLS returns the pair for a handshake.
func (p Pair) TLS() (*tls.Certificate, error) {
	pair, err := tls.X509KeyPair(p.PEM(), p.Key.Reveal())
	return &pair, err
}

// Expires returns when the first certificate of the chain expires.
func (p Pair) Expires() time.Time { return certificates.FirstToExpire(p.Chain).NotAfter }

// endsWithCA reports whether the expiry of an intermediate CA has cut the certificate's life short.
func (p Pair) endsWithCA() bool {
	return slices.ContainsFunc(p.Chain[1:], func(ca *x509.Certificate) bool { return !ca.NotAfter.After(p.Chain[0].NotAfter) })
}

// NextNames returns the names for the certificate that replaces this one. Clients may depend on a name that node.hcl has
// never listed, so a name is dropped only if it was removed from node.hcl.
func (p Pair) NextNames(required []string) []string {
	return slices.Concat(required, p.Unlisted(required))
}

// Unlisted returns the certificate's names that node.hcl neither requires, nor required when the node got it.
func (p Pair) Unlisted(required []string) []string {
	listed := slices.Concat(required, p.required)
	return slices.DeleteFunc(Names(p.Chain[0]), func(name string) bool { return containsName(listed, name) })
}

func containsName(names []string, name string) bool {
	return slices.ContainsFunc(names, func(other string) bool { return strings.EqualFold(name, other) })
}

// Names returns the DNS names and the addresses in a certificate.
func Names(cert *x509.Certificate) []string {
	names := slices.Clone(cert.DNSNames)
	for _, address := range cert.IPAddresses {
		names = append(names, address.String())
	}
	return names
}

// Missing returns the names that a certificate is not valid for.
func Missing(cert *x509.Certificate, names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return cert.VerifyHostname(name) == nil })
}

// Certifies reports whether a certificate is for a public key.
func Certifies(cert *x509.Certificate, key crypto.PublicKey) bool {
	own, canCompare := cert.PublicKey.(interface{ Equal(crypto.PublicKey) bool })
	return canCompare && own.Equal(key)
}
