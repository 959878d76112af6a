package keyring

import (
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
)

// ErrOtherKey is the error of a chain for a key that the node does not have.
var ErrOtherKey = hints.With(errors.New("the certificate is not for this node's key"),
	"check that it is this node's certificate, or sign the node's current request")

// Needs are what a node requires of its certificate.
type Needs struct {
	Names []string // the first is the host of api_addr, without which the server does not start
	CA    []byte   // in PEM
	Now   time.Time
}

// Best returns the index of the pair to use, or -1 if the server can start with none. It prefers a pair that has not
// expired, then one with all names, and then the earlier one.
func (n Needs) Best(pairs []Pair) int {
	roots := certificates.Pool(n.CA)
	starts := func(p Pair) bool { return certificates.VerifyAtAnyDate(p.Chain, roots, n.Names[0]) == nil }
	serves := func(p Pair) bool { return starts(p) && !n.Expired(p) }
	isComplete := func(p Pair) bool { return serves(p) && n.hasNames(p) }
	for _, good := range []func(Pair) bool{isComplete, serves, starts} {
		if i := slices.IndexFunc(pairs, good); i >= 0 {
			return i
		}
	}
	return -1
}

// own returns a pair without the certificates that lead from the trusted root to a company's CA. Only clients need them, so
// their dates never stop the node.
func (n Needs) own(p Pair) Pair {
	trusted, _ := certificates.Parse(n.CA) // No chain passes the verification then.
	p.Chain, _ = certificates.CutCross(p.Chain, trusted)
	return p
}

// Expires returns when the node can no longer log in with a pair.
func (n Needs) Expires(p Pair) time.Time { return n.own(p).Expires() }

// Expired reports whether that time has passed.
func (n Needs) Expired(p Pair) bool { return n.Now.After(n.Expires(p)) }

func (n Needs) hasNames(p Pair) bool { return len(Missing(p.Chain[0], n.Names)) == 0 }

// Due reports whether a pair lacks a name, or has passed two thirds of its life.
func (n Needs) Due(p Pair) bool {
	end := n.Expires(p)
	life := end.Sub(p.Chain[0].NotBefore)
	return !n.hasNames(p) || n.Now.After(end.Add(-life/3))
}

// Check returns an error unless the node can serve and log in with a new chain.
func (n Needs) Check(chain []*x509.Certificate) error {
	leaf := chain[0]
	if leaf.IsCA {
		return hints.With(errors.New("the first certificate is a CA certificate"), "put the node's own certificate first")
	}
	if missing := Missing(leaf, n.Names); len(missing) > 0 {
		return hints.With(fmt.Errorf("the certificate is not valid for %s", strings.Join(missing, ", ")),
			"have it signed with all names of the node's request")
	}
	for _, cert := range n.own(Pair{Chain: chain}).Chain {
		if n.Now.Before(cert.NotBefore) || n.Now.After(cert.NotAfter) {
			return hints.With(fmt.Errorf("the certificate %q is valid from %s until %s, and this node's clock is at %s",
				cert.Subject, date(cert.NotBefore), date(cert.NotAfter), date(n.Now)), "have it signed again, or correct the clock")
		}
	}
	if err := n.verify(chain, x509.ExtKeyUsageAny); err != nil {
		return explain(err)
	}
	signs := leaf.KeyUsage == 0 || leaf.KeyUsage&x509.KeyUsageDigitalSignature != 0
	serves := n.verify(chain, x509.ExtKeyUsageServerAuth) == nil
	logsIn := n.verify(chain, x509.ExtKeyUsageClientAuth) == nil
	if !signs || !serves || !logsIn {
		return hints.With(errors.New("the certificate, or its issuer, lacks a usage that the node needs"),
			"have it signed with the usages digitalSignature, serverAuth and clientAuth")
	}
	return nil
}

// CheckRenewal is [Needs.Check] for a pair that replaces another one without an operator.
func (n Needs) CheckRenewal(old, renewed Pair) error {
	old = n.own(old)
	renewed = n.own(renewed)
	oldIsEnough := n.Best([]Pair{old}) == 0 && n.hasNames(old)
	n.Names = old.NextNames(n.Names)
	if err := n.Check(renewed.Chain); err != nil {
		return err
	}
	// A shorter life alone is no fault: the root CA usually signs for longer than the cluster does.
	if oldIsEnough && renewed.endsWithCA() && !renewed.Expires().After(old.Expires()) {
		return hints.With(fmt.Errorf("the cluster's intermediate CA expires at %s, so a new certificate would not last longer",
			date(renewed.Expires())), "replace the intermediate CA: see imagebuild help renew-certificates")
	}
	return nil
}

func (n Needs) verify(chain []*x509.Certificate, usage x509.ExtKeyUsage) error {
	intermediates := x509.NewCertPool()
	for _, cert := range chain[1:] {
		intermediates.AddCert(cert)
	}
	_, err := chain[0].Verify(x509.VerifyOptions{
		Roots: certificates.Pool(n.CA), Intermediates: intermediates, CurrentTime: n.Now, KeyUsages: []x509.ExtKeyUsage{usage},
	})
	return err
}

func explain(err error) error {
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok && invalid.Reason == x509.CANotAuthorizedForThisName {
		return hints.With(fmt.Errorf("the certificate is outside the name constraints of its CA: %s", invalid.Detail),
			"replace the intermediate CA with one that permits the name: see imagebuild help renew-certificates")
	}
	return hints.With(fmt.Errorf("the certificate does not chain up to a CA in tls.ca: %w", err),
		"use this cluster's CA, and append the intermediate certificates; add a new CA to tls.ca first")
}

func date(t time.Time) string { return t.UTC().Format(time.RFC3339) }
