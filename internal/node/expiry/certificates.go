package expiry

import (
	"bytes"
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
)

// mostCertificates is the length of the longest chain, and the size of the largest bundle whose CAs are all listed.
const mostCertificates = 8

// renewalDelay is the longest time between two runs of hostcheck-renew.timer, with a margin.
const renewalDelay = 70 * time.Minute

func (e Entry) of(kind Kind, c *x509.Certificate) Entry {
	e.Kind = kind
	e.Subject = shorten(c.Subject.String())
	return e.Until(c.NotBefore, c.NotAfter)
}

// Chain returns an entry for a certificate, which is the first of a chain, and one for each CA above it. It leaves out
// the trusted CA that [Entry.Bundle] lists for the node's own chain.
func (e Entry) Chain(chain, trusted, own []*x509.Certificate) []Entry {
	leaf := e.of(Certificate, chain[0])
	if e.Renews {
		// The node renews when a third of the life is left.
		life := chain[0].NotAfter.Sub(chain[0].NotBefore)
		patience := max(renewalDelay, min(life/12, Day))
		leaf.WarningAt = leaf.Expires.Add(-max(life/3-patience, life/12))
	}
	entries := []Entry{leaf}
	issuers, anchor := pathOf(chain, trusted)
	_, listed := pathOf(own, trusted)
	if anchor != nil && !anchor.Equal(listed) {
		issuers = append(issuers, anchor)
	}
	for i, c := range issuers {
		issuer := e.of(CA, c)
		issuer.Name = fmt.Sprintf("%s/issuer-%d", e.Name, i+1)
		issuer.Renews = false
		entries = append(entries, issuer)
	}
	return entries
}

// Cross returns an entry for the part of a chain that leads from a trusted root to a company's CA, if there is one.
func (e Entry) Cross(chain, trusted []*x509.Certificate) []Entry {
	_, cross := certificates.CutCross(chain, trusted)
	if len(cross) == 0 {
		return nil
	}
	company := Entry{Name: e.Name + "/company-ca", Remedy: CrossRemedy}
	return []Entry{company.of(CA, certificates.FirstToExpire(cross))}
}

// CrossRemedy is for the certificates of a company's CA.
const CrossRemedy = "have the company's CA sign the root CA again: see imagebuild help company-ca"

// Bundle returns an entry for the CA that decides how long a bundle works, and spare entries for the others. That is the
// CA of the chain if there is one, and otherwise the CA that lasts longest. The bundle must not be empty.
func (e Entry) Bundle(cas, chain []*x509.Certificate) []Entry {
	_, decisive := pathOf(chain, cas)
	whySpare := "this node's certificate is from another CA of the bundle"
	if decisive == nil {
		decisive = longestLasting(cas)
		whySpare = "another CA of the bundle counts; check that nothing depends on this one alone"
	}
	entries := []Entry{e.of(CA, decisive)}
	if len(cas) > mostCertificates {
		entries[0].Note = fmt.Sprintf("the other %d CAs of the bundle are not listed", len(cas)-1)
		return entries
	}
	listed, _ := pathOf(chain, cas)
	listed = append(listed, decisive)
	for _, c := range cas {
		if slices.ContainsFunc(listed, c.Equal) {
			continue
		}
		listed = append(listed, c)
		fingerprint := sha256.Sum256(c.Raw)
		spare := e.of(CA, c)
		spare.Name = fmt.Sprintf("%s/%x", e.Name, fingerprint[:4])
		spare.Spare = true
		spare.Note = whySpare
		entries = append(entries, spare)
	}
	return entries
}

// longestLasting returns the CA at whose end no line of the bundle is complete any more. A root does not make up for an
// intermediate below it, which signs the certificates.
func longestLasting(cas []*x509.Certificate) *x509.Certificate {
	if len(cas) > mostCertificates {
		return slices.MaxFunc(cas, byEnd)
	}
	var weakest []*x509.Certificate
	for _, ca := range cas {
		isBelow := func(c *x509.Certificate) bool { return !certificates.IsRoot(c) && signs(ca, c) }
		if slices.ContainsFunc(cas, isBelow) {
			continue
		}
		line, top := pathOf([]*x509.Certificate{ca}, cas)
		line = append(line, ca, top)
		weakest = append(weakest, slices.MinFunc(line, byEnd))
	}
	if len(weakest) == 0 { // They have all signed each other.
		weakest = cas
	}
	return slices.MaxFunc(weakest, byEnd)
}

// pathOf returns the issuers of a chain's first certificate, whatever their dates, up to the highest trusted CA. That CA
// is returned apart, and is nil if the path reaches none.
func pathOf(chain, trusted []*x509.Certificate) (issuers []*x509.Certificate, anchor *x509.Certificate) {
	if len(chain) == 0 {
		return nil, nil
	}
	path := []*x509.Certificate{chain[0]}
	for len(path) < mostCertificates {
		next := issuerOf(path[len(path)-1], chain[1:], trusted)
		if next == nil || slices.ContainsFunc(path, next.Equal) {
			break
		}
		path = append(path, next)
	}
	for i, c := range slices.Backward(path) {
		if slices.ContainsFunc(trusted, c.Equal) {
			return path[1:max(i, 1)], c
		}
	}
	return path[1:], nil
}

// issuerOf prefers a trusted root, at which clients stop even if the chain continues with a cross-signed copy of it.
func issuerOf(c *x509.Certificate, presented, trusted []*x509.Certificate) *x509.Certificate {
	if certificates.IsRoot(c) {
		return nil
	}
	roots := slices.DeleteFunc(slices.Clone(trusted), func(ca *x509.Certificate) bool { return !certificates.IsRoot(ca) })
	for _, candidates := range [][]*x509.Certificate{roots, presented, trusted} {
		signers := slices.DeleteFunc(slices.Clone(candidates), func(ca *x509.Certificate) bool { return !signs(ca, c) })
		if len(signers) > 0 {
			return slices.MaxFunc(signers, byEnd)
		}
	}
	return nil
}

func signs(ca, c *x509.Certificate) bool {
	return bytes.Equal(ca.RawSubject, c.RawIssuer) && c.CheckSignatureFrom(ca) == nil
}

func byEnd(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }
