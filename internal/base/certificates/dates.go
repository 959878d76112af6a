package certificates

import (
	"crypto/x509"
	"errors"
	"time"
)

// VerifyAtAnyDate verifies the chain that a server has presented, leaf first, as of any date on which all of it is valid. It tells a chain that
// has only expired, or is not valid yet, from one that was never trusted. An empty name is not checked.
func VerifyAtAnyDate(chain []*x509.Certificate, roots *x509.CertPool, name string) error {
	dates := []time.Time{time.Now()}
	for _, c := range chain {
		dates = append(dates, c.NotBefore, c.NotAfter)
	}
	var reason error
	for _, date := range dates {
		err := VerifyAt(chain, roots, name, date)
		if err == nil {
			return nil
		}
		var invalid x509.CertificateInvalidError
		if reason == nil || errors.As(reason, &invalid) && invalid.Reason == x509.Expired {
			reason = err
		}
	}
	return reason
}

// VerifyAt is [VerifyAtAnyDate] for one date.
func VerifyAt(chain []*x509.Certificate, roots *x509.CertPool, name string, date time.Time) error {
	if len(chain) == 0 {
		return errors.New("the server has presented no certificate")
	}
	intermediates := x509.NewCertPool()
	for _, c := range chain[1:] {
		intermediates.AddCert(c)
	}
	_, err := chain[0].Verify(x509.VerifyOptions{Roots: roots, Intermediates: intermediates, DNSName: name, CurrentTime: date})
	return err
}
