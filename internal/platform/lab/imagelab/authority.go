package imagelab

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

// Authority is the certificate authority of one lab. Its key stays in memory.
type Authority struct {
	key         *ecdsa.PrivateKey
	certificate *x509.Certificate
	pem         []byte

	mu         sync.Mutex
	successors []*Authority
}

const (
	clockTolerance = time.Hour           // for the clock of an emulated guest
	validity       = 90 * 24 * time.Hour // an alert fires for a CA that expires within 30 days
)

// Key returns the CA's private key, so that another issuer can act as this CA.
func (a *Authority) Key() *ecdsa.PrivateKey { return a.key }

// NewAuthority generates a key and a self-signed CA certificate.
func NewAuthority() (*Authority, error) { return newNamedAuthority("Strongroom lab authority") }

// Successor makes another authority, which the clients of this one trust too.
func (a *Authority) Successor() (*Authority, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	next, err := newNamedAuthority(fmt.Sprint(a.certificate.Subject.CommonName, " ", len(a.successors)+2))
	if err == nil {
		a.successors = append(a.successors, next)
	}
	return next, err
}

func newNamedAuthority(name string) (*Authority, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("generate a key: %w", err)
	}
	now := time.Now()
	template := &x509.Certificate{
		Subject:               pkix.Name{CommonName: name},
		NotBefore:             now.Add(-clockTolerance),
		NotAfter:              now.Add(validity),
		IsCA:                  true,
		MaxPathLenZero:        true,
		BasicConstraintsValid: true,
		KeyUsage:              x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, fmt.Errorf("create the CA certificate: %w", err)
	}
	certificate, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, err
	}
	return &Authority{key: key, certificate: certificate, pem: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})}, nil
}

// IssueFor issues a certificate for server and client authentication: the members of a cluster authenticate to one another.
func (a *Authority) IssueFor(name string, addresses ...netip.Addr) (certificate, key []byte, err error) {
	return a.IssueUntil(a.certificate.NotAfter, name, addresses...)
}

// Issue issues a certificate that expires with the authority.
func (a *Authority) Issue(name string) (Material, error) {
	certificate, key, err := a.IssueFor(name)
	return Material{certificate, key, a.pem}, err
}

// IssueUntil issues a certificate that expires at a given time, which may have passed.
func (a *Authority) IssueUntil(end time.Time, name string, addresses ...netip.Addr) (certificate, key []byte, err error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, fmt.Errorf("generate a key: %w", err)
	}
	// Forwarded ports are on the host's loopback.
	ips := []net.IP{net.IPv4(127, 0, 0, 1)}
	for _, address := range addresses {
		ips = append(ips, address.AsSlice())
	}
	template := &x509.Certificate{
		Subject:     pkix.Name{CommonName: name},
		NotBefore:   a.certificate.NotBefore,
		NotAfter:    end,
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
		DNSNames:    []string{name, "localhost"},
		IPAddresses: ips,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, a.certificate, private.Public(), a.key)
	if err != nil {
		return nil, nil, fmt.Errorf("issue a certificate for %s: %w", name, err)
	}
	pkcs8, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		return nil, nil, fmt.Errorf("encode a key: %w", err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: pkcs8}), nil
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

// Bundle are the certificates of the authority and its successors, in PEM.
func (a *Authority) Bundle() []byte {
	a.mu.Lock()
	defer a.mu.Unlock()
	bundle := slices.Clone(a.pem)
	for _, next := range a.successors {
		bundle = append(bundle, next.pem...)
	}
	return bundle
}

// ClientTLS trusts only this authority and its successors.
func (a *Authority) ClientTLS() *tls.Config {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(a.Bundle())
	return &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}
}
