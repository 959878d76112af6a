package reference

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
)

// CheckTLS validates the TLS material before the server reads it: the key matches the certificate, and the certificate chains up to the CA,
// has not expired and is valid for each host.
//
// The clock may not be synchronized yet. A wrong clock is nearly always behind (a dead RTC battery, a restored snapshot; systemd advances it
// to its own build date at least), so a certificate that is not yet valid is only a warning, and the chain is verified at the time when all of
// it has become valid. An expired certificate is an error: a clock that is behind cannot be the reason.
func CheckTLS(m Material, hosts []string, now time.Time) (warnings []string, err error) {
	leaf, chain, err := parseChain(m.Cert)
	if err != nil {
		return nil, invalidValue(m.From.Cert, err)
	}
	// The error of X509KeyPair does not quote the key.
	if _, err := tls.X509KeyPair(m.Cert, m.Key.Reveal()); err != nil {
		return nil, invalidValue(m.From.Key, err)
	}
	cas, err := certificates.Parse(m.CA)
	if err != nil {
		return nil, invalidValue(m.From.CA, err)
	}

	return checkChain(m.From, leaf, chain, cas, hosts, now)
}

// CheckTLSParts is [CheckTLS] for material of which only some parts are known. The others are empty.
func CheckTLSParts(m Material, hosts []string, now time.Time) error {
	if len(m.Cert) == 0 {
		return nil
	}
	leaf, chain, err := parseChain(m.Cert)
	if err != nil {
		return invalidValue(m.From.Cert, err)
	}
	if key := m.Key.Reveal(); len(key) > 0 {
		if _, err := tls.X509KeyPair(m.Cert, key); err != nil {
			return invalidValue(m.From.Key, err)
		}
	}
	cas := []*x509.Certificate{leaf} // Without a CA, the certificate vouches for itself.
	if len(m.CA) > 0 {
		if cas, err = certificates.Parse(m.CA); err != nil {
			return invalidValue(m.From.CA, err)
		}
	}
	_, err = checkChain(m.From, leaf, chain, cas, hosts, now)
	return err
}

// checkChain checks the dates of a certificate, its chain and its names.
func checkChain(from TLS, leaf *x509.Certificate, chain, cas []*x509.Certificate, hosts []string, now time.Time) (warnings []string, err error) {
	var errs []error
	if now.After(leaf.NotAfter) {
		errs = append(errs, hints.With(fmt.Errorf("certificate %s in %s expired at %s (this node's clock: %s)", leaf.Subject, from.Cert.Name(),
			leaf.NotAfter.UTC().Format(time.RFC3339), now.UTC().Format(time.RFC3339)),
			"issue a new certificate and replace "+from.Cert.Name()))
	}
	at, err := verifyChain(leaf, chain, cas, now, x509.ExtKeyUsageServerAuth)
	if err != nil {
		errs = append(errs, hints.With(fmt.Errorf("certificate %s in %s does not chain up to a CA in %s: %w", leaf.Subject, from.Cert.Name(), from.CA.Name(), err),
			"append the intermediate certificates to "+from.Cert.Name()+", and put the root certificate into "+from.CA.Name()))
	} else if at.After(now) {
		warnings = append(warnings, fmt.Sprintf("certificate %s in %s is not valid before %s, and this node's clock is at %s: the clock may be behind",
			leaf.Subject, from.Cert.Name(), at.UTC().Format(time.RFC3339), now.UTC().Format(time.RFC3339)))
	}
	for _, host := range hosts {
		if err := leaf.VerifyHostname(host); err != nil {
			errs = append(errs, hints.With(fmt.Errorf("certificate %s in %s is not valid for %s: %w", leaf.Subject, from.Cert.Name(), host, err),
				"issue it with "+host+" as a subject alternative name"))
		}
	}
	return warnings, errors.Join(errs...)
}

// CheckClient returns an error if servers refuse a chain from a client for its usage: Vault's auth method cert does, and any server in Go or with
// OpenSSL. Public CAs no longer issue certificates for clients. Other faults are those of [CheckTLS].
func CheckClient(chain, cas []*x509.Certificate, now time.Time) error {
	for _, usage := range []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageAny} {
		_, err := verifyChain(chain[0], chain[1:], cas, now, usage)
		switch {
		case err != nil:
		case usage == x509.ExtKeyUsageAny:
			return hints.With(fmt.Errorf("certificate %s is for servers only: it, or its issuer, lacks the extended key usage clientAuth", chain[0].Subject),
				"issue it with the usages serverAuth and clientAuth")
		default:
			return nil
		}
	}
	return nil
}

// verifyChain returns the earliest time, not before now, at which the chain is valid. An expired leaf, which the caller reports, is verified at
// its last valid time.
func verifyChain(leaf *x509.Certificate, chain, cas []*x509.Certificate, now time.Time, usage x509.ExtKeyUsage) (time.Time, error) {
	roots, intermediates := poolOf(cas), poolOf(chain)
	moments := []time.Time{now}
	if now.After(leaf.NotAfter) {
		moments[0] = leaf.NotAfter
	}
	// The chain can become valid only when one of its certificates does.
	for _, cert := range slices.Concat([]*x509.Certificate{leaf}, chain, cas) {
		if cert.NotBefore.After(now) && cert.NotBefore.Before(leaf.NotAfter) {
			moments = append(moments, cert.NotBefore)
		}
	}
	slices.SortFunc(moments, time.Time.Compare)
	var first error
	for _, at := range moments {
		_, err := leaf.Verify(x509.VerifyOptions{
			Roots: roots, Intermediates: intermediates, CurrentTime: at,
			KeyUsages: []x509.ExtKeyUsage{usage},
		})
		if err == nil {
			return at, nil
		}
		if first == nil {
			first = err
		}
	}
	return time.Time{}, first
}

func parseChain(b []byte) (leaf *x509.Certificate, chain []*x509.Certificate, err error) {
	certs, err := certificates.Parse(b)
	if err != nil {
		return nil, nil, err
	}
	if certs[0].IsCA {
		return nil, nil, hints.With(errors.New("the first certificate is a CA certificate"), "put the server's own certificate first")
	}
	return certs[0], certs[1:], nil
}

// Parts reads the parts of the TLS material for which known reports true.
func (r Reader) Parts(ctx context.Context, from TLS, known func(Reference) bool) (Material, error) {
	m := Material{From: from}
	var caErr, err error
	if known(from.CA) {
		m.CA, caErr = r.Certificates(ctx, from.CA)
	}
	switch {
	case known(from.Cert) && known(from.Key):
		m.Cert, m.Key, err = r.Pair(ctx, from.Cert, from.Key)
	case known(from.Cert):
		m.Cert, err = r.Certificates(ctx, from.Cert)
	case known(from.Key):
		m.Key, err = r.privateKey(ctx, from.Key)
	}
	return m, errors.Join(err, caErr)
}
