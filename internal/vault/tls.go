package vault

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"

	"github.com/strongroom/strongroom/internal/base/certificates"
)

// TLS trusts the given CAs and no others; nil: none at all. The server's certificate has to be valid for name; empty: for the host of the address.
func TLS(cas *x509.CertPool, name string) *tls.Config {
	if cas == nil {
		cas = x509.NewCertPool() // nil would mean the system's CAs
	}
	return &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: cas, ServerName: name}
}

// ignoreDates verifies the server's certificate as usual, except for the dates of its chain.
func ignoreDates(config *tls.Config, host string) {
	roots, name := config.RootCAs, cmp.Or(config.ServerName, host)
	config.InsecureSkipVerify = true
	config.VerifyConnection = func(s tls.ConnectionState) error {
		if err := certificates.VerifyAtAnyDate(s.PeerCertificates, roots, name); err != nil {
			return &tls.CertificateVerificationError{UnverifiedCertificates: s.PeerCertificates, Err: err}
		}
		return nil
	}
}

// pin accepts one certificate and no other. The handshake proves that the server has its key.
func pin(config *tls.Config, only *x509.Certificate) {
	config.InsecureSkipVerify = true
	config.VerifyConnection = func(s tls.ConnectionState) error {
		if len(s.PeerCertificates) == 0 || !s.PeerCertificates[0].Equal(only) {
			return errors.New("the server has another certificate than expected")
		}
		return nil
	}
}
