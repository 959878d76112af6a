package imagelab

import (
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

// Authority is the certificate authority of one lab. Its key stays in memory.
type Authority struct {
	ca       pki.CA
	pem      []byte
	operator atomic.Pointer[tls.Certificate] // set by NewOperators
}

const (
	clockTolerance = time.Hour           // for the clock of an emulated guest
	validity       = 90 * 24 * time.Hour // an alert fires for a CA that expires within 30 days
)

// Key returns the CA's private key, so that another issuer can act as this CA.
func (a *Authority) Key() crypto.Signer { return a.ca.Key }

// NewAuthority generates a key and a self-signed CA certificate.
func NewAuthority() (*Authority, error) {
	pair, err := pki.New("Strongroom lab authority", time.Now().Add(validity))
	if err != nil {
		return nil, err
	}
	ca, err := pair.CA()
	if err != nil {
		return nil, err
	}
	return &Authority{ca: ca, pem: pair.Certificate}, nil
}

// Material is the TLS material of a node, in PEM.
type Material struct{ Cert, Key, CA []byte }

// Issue issues a certificate that expires with the authority.
func (a *Authority) Issue(name string) (Material, error) {
	certificate, key, err := a.IssueFor(name)
	return Material{certificate, key, a.pem}, err
}

// IssueFor issues a certificate for server and client authentication: the members of a cluster authenticate to one another.
func (a *Authority) IssueFor(name string, addresses ...netip.Addr) (certificate, key []byte, err error) {
	names := []string{name, "localhost", "127.0.0.1"} // Forwarded ports are on the host's loopback.
	for _, address := range addresses {
		names = append(names, address.String())
	}
	root := pki.Root{CA: a.ca}
	for _, entry := range names { // A lab certifies any name.
		if err := root.Nodes.Add(entry); err != nil {
			return nil, nil, err
		}
	}
	private, err := nodekey.New()
	if err != nil {
		return nil, nil, err
	}
	signed, err := root.SignNode(private.Public(), names, time.Until(a.ca.Certificate.NotAfter))
	if err != nil {
		return nil, nil, fmt.Errorf("issue a certificate for %s: %w", name, err)
	}
	key, err = nodekey.Encode(private)
	return certificates.Encode([]*x509.Certificate{signed}), key, err
}

// Credentials are the systemd credentials of a node: its node.hcl and its TLS material.
func (a *Authority) Credentials(i Identity) ([]qemu.Credential, error) {
	certificate, key, err := a.IssueFor(i.Host, i.Address)
	if err != nil {
		return nil, err
	}
	return []qemu.Credential{
		{Name: node.CredentialConfig, Value: reference.NewSecret([]byte(i.Config()))},
		{Name: node.CredentialCert, Value: reference.NewSecret(certificate)},
		{Name: node.CredentialKey, Value: reference.NewSecret(key)},
		{Name: node.CredentialCA, Value: reference.NewSecret(a.pem)},
	}, nil
}

// CA is the CA certificate, PEM.
func (a *Authority) CA() []byte { return a.pem }

// ClientTLS trusts only this authority.
func (a *Authority) ClientTLS() *tls.Config {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(a.pem)
	return &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}
}
