package attestation

import (
	"bytes"
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
)

var (
	oidAlternativeName = asn1.ObjectIdentifier{2, 5, 29, 17}
	oidEndorsement     = asn1.ObjectIdentifier{2, 23, 133, 8, 1}
)

// verifyCertificate parses an endorsement certificate, and verifies its chain.
func verifyCertificate(stored []byte, intermediates, cas []*x509.Certificate) (*x509.Certificate, error) {
	leaf, _, err := parseStored(stored)
	if err != nil {
		return nil, fmt.Errorf("cannot read the TPM's endorsement certificate: %w", err)
	}
	namesUsages := len(leaf.ExtKeyUsage)+len(leaf.UnknownExtKeyUsage) > 0
	hasOtherPurpose := namesUsages && !slices.ContainsFunc(leaf.UnknownExtKeyUsage, oidEndorsement.Equal)
	if leaf.IsCA || hasOtherPurpose {
		return nil, errors.New("the TPM's certificate was not issued for an endorsement key")
	}
	options := x509.VerifyOptions{Roots: pool(cas), Intermediates: pool(intermediates), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}}
	if _, err := leaf.Verify(options); err == nil {
		return leaf, nil
	}
	// Nobody can renew the certificate, and the TPM stays genuine after it has expired.
	options.CurrentTime = leaf.NotBefore
	if _, err := leaf.Verify(options); err != nil {
		return nil, untrusted(topOf(leaf, intermediates), err)
	}
	return leaf, nil
}

// pool never returns nil, which would stand for the system's CAs.
func pool(certificates []*x509.Certificate) *x509.CertPool {
	p := x509.NewCertPool()
	for _, c := range certificates {
		p.AddCert(c)
	}
	return p
}

// topOf returns the certificate whose issuer the user has to supply.
func topOf(c *x509.Certificate, intermediates []*x509.Certificate) *x509.Certificate {
	for range intermediates {
		i := slices.IndexFunc(intermediates, func(issuer *x509.Certificate) bool { return bytes.Equal(issuer.RawSubject, c.RawIssuer) })
		if i < 0 {
			break
		}
		c = intermediates[i]
	}
	return c
}

func untrusted(top *x509.Certificate, reason error) error {
	hint := "get the issuer's certificate from the TPM's manufacturer, and pass it with --tpm-ca or put it into " + CADir + " of the cluster's directory"
	if len(top.IssuingCertificateURL) > 0 {
		hint += fmt.Sprintf("; the node's certificate points to %.300q, so check that this address is the manufacturer's", top.IssuingCertificateURL[0])
	}
	return hints.With(fmt.Errorf("the TPM's endorsement certificate from the issuer %.300q is not trusted: %w", top.Issuer.String(), reason), hint)
}

// parseChain returns the certificates up to the first thing that is neither a certificate nor padding, and what is left.
func parseChain(stored []byte) ([]*x509.Certificate, []byte) {
	var chain []*x509.Certificate
	for len(chain) < maxCertificates {
		c, rest, err := parseStored(stored)
		if err != nil {
			break
		}
		chain = append(chain, c)
		stored = rest
		for len(stored) > 0 && (stored[0] == 0 || stored[0] == 0xff) {
			stored = stored[1:]
		}
	}
	return chain, stored
}

// parseStored parses a certificate as manufacturers store it, and returns what follows it.
func parseStored(stored []byte) (*x509.Certificate, []byte, error) {
	const headerSize = 5 // a tag, a type and a length, from the days of TPM 1.2
	if len(stored) > headerSize && bytes.HasPrefix(stored, []byte{0x10, 0x01, 0x00}) {
		stored = stored[headerSize:]
	}
	var outline struct {
		Raw    asn1.RawContent
		Signed struct {
			Raw     asn1.RawContent
			Version int `asn1:"optional,explicit,tag:0"`
			Serial  asn1.RawValue
		}
	}
	rest, err := asn1.Unmarshal(bytes.Clone(stored), &outline)
	if err != nil || len(outline.Signed.Serial.Bytes) == 0 {
		return nil, nil, errors.New("it is not a certificate in DER")
	}
	// crypto/x509 refuses serial numbers that are negative or padded, as some of Nuvoton's are. So it parses a copy with
	// another number, and verifies the signature over the original.
	original := stored[:len(outline.Raw)]
	signed := bytes.Clone(outline.Signed.Raw)
	outline.Signed.Serial.Bytes[0] = 1 // This is a part of outline.Raw.
	c, err := x509.ParseCertificate(outline.Raw)
	if err != nil {
		return nil, nil, err
	}
	c.Raw = original
	c.RawTBSCertificate = signed
	// This extension names the TPM's model in a form that crypto/x509 does not know.
	c.UnhandledCriticalExtensions = slices.DeleteFunc(c.UnhandledCriticalExtensions, oidAlternativeName.Equal)
	return c, rest, nil
}
