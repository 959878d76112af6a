// Package issue has the node's certificate issued: by the PKI secrets engine of another Vault or OpenBao, where the node logs in as an instance of a
// cloud, by that of its own cluster, where it logs in with its certificate, or by ACME, whose authority connects to the node to validate its names.
// The node makes the key, and sends only the request that the key signs.
package issue

import (
	"context"
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/node/reference"
)

const (
	// timeout is for one certificate, with login and retries. It leaves time for the references of node.hcl, which are read afterwards.
	timeout = 25 * time.Second
	// requestTimeout allows the issuer to ask the cloud about this instance.
	requestTimeout = 10 * time.Second
)

// Client requests certificates.
type Client struct {
	Metadata cloud.Metadata // proves to an issuer which instance of a cloud this machine is
	OnRetry  func(error)    // gets each error that is followed by another attempt; may be nil
	Now      func() time.Time
	Account  string // file for the ACME account, on no disk: AccountPath
}

// Certificate makes a key and has a certificate issued for it, which is valid for all names: DNS names and IP addresses. The reader's CAs are trusted
// for the connection to the issuer. The result is PEM, with the intermediate certificates.
func (c Client) Certificate(ctx context.Context, issuer node.Issuer, reader reference.Reader, names []string) (cert []byte, key reference.Secret, err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	key, csr, err := newRequest(names)
	if err != nil {
		return nil, key, err
	}

	var chain []*x509.Certificate
	if issuer.ACME != nil {
		chain, err = c.order(ctx, *issuer.ACME, reader, names, csr)
	} else {
		s := c.server(*issuer.Vault, reader.RootCAs)
		var token []byte
		if token, err = s.login(ctx); err != nil {
			return nil, key, fmt.Errorf("cannot log in to %s at auth/%s as %s: %w", s.Address, s.Auth.Options["mount"], s.Auth.Options["role"], err)
		}
		chain, err = s.sign(ctx, token, csr, names)
	}
	if err != nil {
		return nil, key, fmt.Errorf("cannot get a certificate for %s from %s: %w", strings.Join(names, ", "), issuer.Reference().Name(), err)
	}
	return certificates.Encode(chain), key, nil
}

// newRequest makes a key, and returns it in PEM with its [Request].
func newRequest(names []string) (key reference.Secret, csr []byte, err error) {
	private, err := nodekey.New()
	if err != nil {
		return key, nil, err
	}
	encoded, err := nodekey.Encode(private)
	if err != nil {
		return key, nil, err
	}
	csr, err = Request(private, names)
	return reference.NewSecret(encoded), csr, err
}

// Request returns a certificate signing request in DER. Its common name is the first DNS name: roles allow no address there.
func Request(key crypto.Signer, names []string) ([]byte, error) {
	var template x509.CertificateRequest
	for _, name := range names {
		if ip := net.ParseIP(name); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
			continue
		}
		template.DNSNames = append(template.DNSNames, name)
		template.Subject = pkix.Name{CommonName: template.DNSNames[0]}
	}
	return x509.CreateCertificateRequest(rand.Reader, &template, key)
}
