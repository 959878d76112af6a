package pki

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
)

// This file finds the faults in a company's answer that would make a client refuse the nodes. Each hint is for the people
// who run the company's CA.

const (
	crossGuide = "see imagebuild help company-ca"
	signAgain  = "have the request signed again, "
	// maxPath is the number of the company's certificates that a chain may contain.
	maxPath = 8
)

// ErrCrossExpired is the [Cross.Err] of a chain that has only expired.
var ErrCrossExpired = errors.New("clients that trust only the company's CA refuse the nodes")

var errNoAnswer = errors.New("no certificate is for the name and the key of the root CA")

// answersFor returns the certificates that other CAs have issued for a root's name or key.
func answersFor(root *x509.Certificate, delivered []*x509.Certificate) []*x509.Certificate {
	return slices.DeleteFunc(slices.Clone(delivered), func(c *x509.Certificate) bool {
		hasKey := bytes.Equal(c.RawSubjectPublicKeyInfo, root.RawSubjectPublicKeyInfo)
		hasName := c.Subject.String() == root.Subject.String()
		return certificates.IsRoot(c) || !hasKey && !hasName
	})
}

// findAnswer returns the newest answer, so that a renewal needs to delete no file.
func findAnswer(delivered []*x509.Certificate, root *x509.Certificate) (*x509.Certificate, error) {
	answers := answersFor(root, delivered)
	if len(answers) == 0 {
		return nil, hints.With(fmt.Errorf("%w %q", errNoAnswer, root.Subject), "add the answer to this root CA's request: "+crossGuide)
	}
	answer := slices.MaxFunc(answers, byValidityAndAge)
	switch {
	case !bytes.Equal(answer.RawSubjectPublicKeyInfo, root.RawSubjectPublicKeyInfo):
		return nil, hints.With(fmt.Errorf("%s is for another key than the root CA's", describe(answer)),
			"have this root CA's own request signed, and let the company's CA generate no key: "+crossGuide)
	case answer.Subject.String() != root.Subject.String():
		return nil, hints.With(fmt.Errorf("the company's CA has changed the subject from %q to %q", root.Subject, answer.Subject),
			signAgain+"with exactly its subject")
	case !bytes.Equal(answer.RawSubject, root.RawSubject):
		return nil, hints.With(fmt.Errorf("the company's CA has changed the encoding of the subject %q", root.Subject),
			signAgain+"with its subject copied byte for byte, including the ASN.1 string type")
	case len(answer.SubjectKeyId) > 0 && len(root.SubjectKeyId) > 0 && !bytes.Equal(answer.SubjectKeyId, root.SubjectKeyId):
		return nil, hints.With(fmt.Errorf("the company's CA has changed the subject key identifier to %X, so OpenSSL would find no chain", answer.SubjectKeyId),
			fmt.Sprintf(signAgain+"with its subjectKeyIdentifier %X; if the CA cannot copy it, change to a new root CA: %s", root.SubjectKeyId, crossGuide))
	}
	return answer, nil
}

// byValidityAndAge ranks a certificate that is valid now above one that is not, and then a later one above an earlier one.
func byValidityAndAge(a, b *x509.Certificate) int {
	rank := func(c *x509.Certificate) int {
		if checkDates(c) != nil {
			return 0
		}
		return 1
	}
	return cmp.Or(cmp.Compare(rank(a), rank(b)), a.NotBefore.Compare(b.NotBefore), a.NotAfter.Compare(b.NotAfter))
}

// verifiedPath returns an answer with its issuers, up to the company's root.
func verifiedPath(answer *x509.Certificate, delivered []*x509.Certificate) ([]*x509.Certificate, error) {
	path := []*x509.Certificate{answer}
	for last := answer; !certificates.IsRoot(last); {
		if len(path) == maxPath {
			return nil, hints.With(errors.New("the company's CAs lead to no root"), "keep only the CAs of one chain, and its root")
		}
		issuer, err := findIssuer(last, delivered)
		if err != nil {
			return nil, err
		}
		path = append(path, issuer)
		last = issuer
	}
	for i, ca := range path {
		if err := checkPowers(ca, levelsBelowRoot+i); err != nil {
			return nil, err
		}
	}
	for _, ca := range path {
		if err := checkDates(ca); err != nil {
			return nil, err
		}
	}
	if err := certificates.VerifyAt(path, certificates.Pool(certificates.Encode(path[len(path)-1:])), "", time.Now()); err != nil {
		return nil, hints.With(fmt.Errorf("clients would refuse the company's chain: %w", err), "have another of its CAs sign the request")
	}
	return path, nil
}

func findIssuer(c *x509.Certificate, delivered []*x509.Certificate) (*x509.Certificate, error) {
	var issuers []*x509.Certificate
	for _, candidate := range delivered {
		if !bytes.Equal(candidate.RawSubject, c.RawIssuer) {
			continue
		}
		err := c.CheckSignatureFrom(candidate)
		if errors.As(err, new(x509.InsecureAlgorithmError)) {
			return nil, hints.With(fmt.Errorf("%s is signed with %s, which clients refuse", describe(c), c.SignatureAlgorithm),
				"have it signed again with SHA-256 or a stronger hash")
		}
		if err == nil {
			issuers = append(issuers, candidate)
		}
	}
	isValidRoot := func(ca *x509.Certificate) bool { return certificates.IsRoot(ca) && checkDates(ca) == nil }
	if i := slices.IndexFunc(issuers, isValidRoot); i >= 0 { // An earlier root may have cross-signed it.
		return issuers[i], nil
	}
	if len(issuers) > 0 {
		return slices.MaxFunc(issuers, byValidityAndAge), nil
	}
	hint := "add the certificates of all the company's CAs above it, including the root"
	if len(c.IssuingCertificateURL) > 0 {
		hint += fmt.Sprintf("; this one is published at %.200q", c.IssuingCertificateURL[0])
	}
	return nil, hints.With(fmt.Errorf("the CA %q is missing, which has signed %q", c.Issuer, c.Subject), hint)
}

// checkPowers returns an error unless a CA may certify servers through some levels of CAs below it.
func checkPowers(ca *x509.Certificate, levels int) error {
	remedy := func(what string) string {
		if levels == levelsBelowRoot {
			return signAgain + "as a subordinate CA with " + what
		}
		return "have the request signed by a CA of the company with " + what + ", such as its root"
	}
	limitsPath := ca.MaxPathLen > 0 || ca.MaxPathLenZero
	limitsUsages := len(ca.ExtKeyUsage)+len(ca.UnknownExtKeyUsage) > 0
	switch {
	case !ca.IsCA:
		return hints.With(fmt.Errorf("%s is not a CA", describe(ca)), remedy("basicConstraints CA:TRUE"))
	case ca.KeyUsage != 0 && ca.KeyUsage&x509.KeyUsageCertSign == 0:
		return hints.With(fmt.Errorf("%s may sign no certificates", describe(ca)), remedy("the key usage keyCertSign"))
	case limitsPath && ca.MaxPathLen < levels:
		return hints.With(fmt.Errorf("%s has a path length of %d, and the nodes' chains need %d", describe(ca), ca.MaxPathLen, levels),
			remedy(fmt.Sprintf("a path length of at least %d", levels)))
	case limitsUsages && !slices.Contains(ca.ExtKeyUsage, x509.ExtKeyUsageServerAuth): // OpenSSL does not accept anyExtendedKeyUsage for it.
		return hints.With(fmt.Errorf("%s may certify no servers", describe(ca)), remedy("the extended key usage serverAuth"))
	case len(ca.UnhandledCriticalExtensions) > 0:
		id := ca.UnhandledCriticalExtensions[0].String()
		return hints.With(fmt.Errorf("%s has the critical extension %s, which clients written in Go refuse", describe(ca), id),
			remedy("no critical extension "+id))
	}
	return nil
}

func checkDates(c *x509.Certificate) error {
	switch now := time.Now(); {
	case now.After(c.NotAfter):
		return hints.With(fmt.Errorf("%s expired on %s, so %w", describe(c), day(c.NotAfter), ErrCrossExpired),
			"add a renewed certificate, or delete the folder: "+crossGuide)
	case now.Before(c.NotBefore):
		return hints.With(fmt.Errorf("%s is not valid before %s", describe(c), c.NotBefore.UTC().Format(time.RFC3339)),
			"wait until then, or correct this computer's clock")
	}
	return nil
}

func describe(c *x509.Certificate) string {
	if certificates.IsRoot(c) {
		return fmt.Sprintf("the root CA %q", c.Subject)
	}
	return fmt.Sprintf("the certificate for %q from %q", c.Subject, c.Issuer)
}

func day(t time.Time) string { return t.UTC().Format(time.DateOnly) }
