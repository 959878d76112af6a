package carenewal_test

import (
	"crypto/x509"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/carenewal"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func newRoot(domain string) pki.CA {
	ca := must.Get(must.Get(pki.NewRoot("root", time.Now().Add(-time.Hour))).CA())
	return must.Get(ca.Constrained(pki.Scope{Domains: []string{domain}}))
}

func TestRenewalChangesOnlyTheEndAndTheSerialNumber(t *testing.T) {
	ca := newRoot("vault.test")
	end := time.Now().AddDate(1, 0, 0).Truncate(time.Second)

	renewed := must.Get(carenewal.Sign(ca.Certificate, ca.Key, end))

	if !renewed.NotAfter.Equal(end) || renewed.SerialNumber.Cmp(ca.Certificate.SerialNumber) == 0 {
		t.Errorf("it ends on %s, and has the serial number %s", renewed.NotAfter, renewed.SerialNumber)
	}
	if renewed.PermittedDNSDomains[0] != "vault.test" || renewed.MaxPathLen != 1 || string(renewed.SubjectKeyId) != string(ca.Certificate.SubjectKeyId) {
		t.Errorf("it permits %v with %d levels, and has the key id %x", renewed.PermittedDNSDomains, renewed.MaxPathLen, renewed.SubjectKeyId)
	}
	if !carenewal.IsSameCA(renewed, ca.Certificate) || !carenewal.IsSameCA(ca.Certificate, renewed) {
		t.Error("the two certificates are not taken for the same CA")
	}
}

func TestOtherCertificatesAreNoRenewals(t *testing.T) {
	ca := newRoot("vault.test")
	damaged := *must.Get(carenewal.Sign(ca.Certificate, ca.Key, time.Now()))
	damaged.Signature = ca.Certificate.Signature
	for name, c := range map[string]*x509.Certificate{
		"another key":       newRoot("vault.test").Certificate,
		"other constraints": must.Get(ca.Constrained(pki.Scope{Domains: []string{"test"}})).Certificate,
		"a wrong signature": &damaged,
	} {
		if carenewal.IsSameCA(c, ca.Certificate) {
			t.Errorf("%s is taken for a renewal", name)
		}
	}
}
