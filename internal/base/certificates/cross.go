package certificates

import (
	"bytes"
	"crypto/x509"
	"slices"
)

// CutCross splits a chain before its cross-certificate, which another CA has issued for the name and the key of a trusted
// root. Whoever trusts that root ignores the second part, even if it has expired.
func CutCross(chain, trusted []*x509.Certificate) (own, cross []*x509.Certificate) {
	for i, c := range chain {
		isCopiedBy := func(root *x509.Certificate) bool { return IsRoot(root) && HaveSameSubjectAndKey(root, c) }
		if i > 0 && !IsRoot(c) && slices.ContainsFunc(trusted, isCopiedBy) {
			return chain[:i:i], chain[i:]
		}
	}
	return chain, nil
}

// IsRoot reports whether a certificate is a CA that names itself as its issuer.
func IsRoot(c *x509.Certificate) bool { return c.IsCA && bytes.Equal(c.RawSubject, c.RawIssuer) }

// HaveSameSubjectAndKey reports whether two certificates of CAs verify the same certificates below them.
func HaveSameSubjectAndKey(a, b *x509.Certificate) bool {
	return bytes.Equal(a.RawSubject, b.RawSubject) && bytes.Equal(a.RawSubjectPublicKeyInfo, b.RawSubjectPublicKeyInfo)
}

// FirstToExpire returns that certificate of a chain, which must not be empty.
func FirstToExpire(chain []*x509.Certificate) *x509.Certificate {
	return slices.MinFunc(chain, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
}
