package operator_test

import (
	"crypto/x509"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestRenewalCountsOnlyForTheLastCAToExpire(t *testing.T) {
	now := time.Now()
	endingIn := func(years int) pki.CA { return must.Get(must.Get(pki.New("operators", now.AddDate(years, 0, 0))).CA()) }
	valid, last, earlier, revokedCA := endingIn(1), endingIn(-1), endingIn(-2), endingIn(-1)
	chainFrom := func(ca pki.CA, start time.Time) []*x509.Certificate {
		renewed := must.Get(ca.Renewed(now.AddDate(5, 0, 0)))
		pair := must.Get(renewed.Issue(pki.Person{Name: "alice", Role: operator.Admin}, start, time.Hour))
		return append(must.Get(certificates.Parse(pair.Certificate)), renewed.Certificate)
	}
	chainOf := func(ca pki.CA) []*x509.Certificate { return chainFrom(ca, now) }
	revoked := chainOf(last)
	block := node.Operator{Revoked: []string{revoked[0].SerialNumber.Text(16), revokedCA.Certificate.SerialNumber.Text(16)}}
	for name, c := range map[string]struct {
		trusted []pki.CA
		chain   []*x509.Certificate
		want    bool
	}{
		"the only CA":         {[]pki.CA{last}, chainOf(last), true},
		"the last to expire":  {[]pki.CA{earlier, last}, chainOf(last), true},
		"without the renewal": {[]pki.CA{last}, chainOf(last)[:1], false},
		"an earlier CA":       {[]pki.CA{earlier, last}, chainOf(earlier), false},
		"beside a valid CA":   {[]pki.CA{last, valid}, chainOf(last), false},
		"of the same name":    {[]pki.CA{last}, chainOf(endingIn(-1)), false},
		"before the CA's end": {[]pki.CA{valid}, chainOf(valid), true},
		"an expired client":   {[]pki.CA{last}, chainFrom(last, now.AddDate(-2, 0, 0)), false},
		"a revoked client":    {[]pki.CA{last}, revoked, false},
		"a revoked CA":        {[]pki.CA{revokedCA}, chainOf(revokedCA), false},
	} {
		var bundle []*x509.Certificate
		for _, ca := range c.trusted {
			bundle = append(bundle, ca.Certificate)
		}
		a := must.Get(operator.NewAuthenticator(node.OperatorSettings{Block: block, CA: string(certificates.Encode(bundle))}))
		_, err := a.Authenticate(c.chain, now)
		if admitted := err == nil && a.Issued(c.chain) == nil; admitted != c.want {
			t.Errorf("%s: admitted is %t: %v", name, admitted, err)
		}
	}
}
