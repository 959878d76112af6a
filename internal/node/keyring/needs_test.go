package keyring_test

import (
	"crypto/x509"
	"slices"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/node/keyring"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestEndOfTheCompanysCertificateDoesNotStopTheNode(t *testing.T) {
	now := time.Now()
	days := func(from, until int) certtest.Validity {
		return certtest.Validity{From: now.AddDate(0, 0, from), Until: now.AddDate(0, 0, until)}
	}
	root := certtest.NewCA(t, days(-999, 999))
	nodes := root.Intermediate(days(-999, 999))
	company := root.IntermediateWith(days(-999, 999), func(c *x509.Certificate) {
		c.RawSubject = nil
		c.Subject.CommonName = "company"
	})
	needs := keyring.Needs{Names: []string{"node.example"}, CA: root.PEM, Now: now}

	for _, daysLeft := range []int{-1, 1} {
		cross := certtest.PEM(company.Redate(must.Get(certificates.Parse(root.PEM))[0], days(-365, daysLeft)))
		issue := func(valid certtest.Validity) keyring.Pair {
			cert, key := nodes.Issue(valid, needs.Names...)
			return must.Get(keyring.NewPair(slices.Concat(cert, nodes.PEM, cross), reference.NewSecret(key), nil))
		}
		old := issue(days(-45, 15))
		renewed := issue(days(-10, 50))
		if needs.Expired(old) || !needs.Due(old) || needs.Due(renewed) {
			t.Errorf("%d days left: the old pair ends at %s, and the new one at %s", daysLeft, needs.Expires(old), needs.Expires(renewed))
		}
		if err := needs.CheckRenewal(old, renewed); err != nil {
			t.Errorf("%d days left: %v", daysLeft, err)
		}
	}
}
