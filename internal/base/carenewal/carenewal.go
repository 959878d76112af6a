// Package carenewal renews the certificate of a self-signed CA, and recognizes such a renewal.
//
// A renewal changes only the end date and the serial number. All that the CA has issued verifies with either certificate, so
// those who trust it can change over one at a time, and in any order.
package carenewal

import (
	"bytes"
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
)

var (
	authorityKeyID = asn1.ObjectIdentifier{2, 5, 29, 35}
	// limits are the basic constraints, the name constraints and the extended key usages.
	limits = []asn1.ObjectIdentifier{{2, 5, 29, 19}, {2, 5, 29, 30}, {2, 5, 29, 37}}
)

// Sign returns a certificate for the same CA that lasts until end.
func Sign(ca *x509.Certificate, key crypto.Signer, end time.Time) (*x509.Certificate, error) {
	if !certificates.IsRoot(ca) {
		return nil, fmt.Errorf("only its issuer can renew the CA %q", ca.Subject)
	}
	mayNameSerialNumber := func(e pkix.Extension) bool { return e.Id.Equal(authorityKeyID) }
	template := &x509.Certificate{
		RawSubject: ca.RawSubject, NotBefore: ca.NotBefore, NotAfter: end,
		ExtraExtensions: slices.DeleteFunc(slices.Clone(ca.Extensions), mayNameSerialNumber),
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, fmt.Errorf("renew the CA %q: %w", ca.Subject, err)
	}
	return x509.ParseCertificate(der)
}

// IsSameCA reports whether a certificate is the trusted one, or one that the trusted CA has signed for itself with the same
// limits. The dates do not count.
func IsSameCA(c, trusted *x509.Certificate) bool {
	if c.Equal(trusted) {
		return true
	}
	hasOtherLimit := func(id asn1.ObjectIdentifier) bool { return !bytes.Equal(extension(c, id), extension(trusted, id)) }
	isAlike := certificates.IsRoot(c) && certificates.HaveSameSubjectAndKey(c, trusted) && !slices.ContainsFunc(limits, hasOtherLimit)
	return isAlike && c.CheckSignatureFrom(trusted) == nil
}

// IsAmong reports whether one of the trusted certificates is of the same CA.
func IsAmong(c *x509.Certificate, trusted []*x509.Certificate) bool {
	return slices.ContainsFunc(trusted, func(t *x509.Certificate) bool { return IsSameCA(c, t) })
}

// In returns the certificates in a client's chain that are of a trusted CA. It leaves out the CAs with a revoked serial
// number, because a renewal has another one.
func In(chain, trusted []*x509.Certificate, revoked []string) []*x509.Certificate {
	isRevoked := func(ca *x509.Certificate) bool { return slices.Contains(revoked, ca.SerialNumber.Text(16)) }
	trusted = slices.DeleteFunc(slices.Clone(trusted), isRevoked)
	return slices.DeleteFunc(slices.Clone(chain[1:]), func(c *x509.Certificate) bool { return !IsAmong(c, trusted) })
}

func extension(c *x509.Certificate, id asn1.ObjectIdentifier) []byte {
	for _, e := range c.Extensions {
		if e.Id.Equal(id) {
			return e.Value
		}
	}
	return nil
}
