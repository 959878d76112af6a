package reference_test

import (
	"crypto/x509"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
)

func TestCheckTLS(t *testing.T) {
	const host = "vault-1.example.net"
	today := certtest.Today()
	ca := certtest.NewCA(t, today)
	good := nodetest.Credentials(ca, "", host, "10.0.0.1")

	year := 365 * 24 * time.Hour
	old := certtest.NewCA(t, certtest.Validity{From: time.Now().Add(-2 * year), Until: time.Now().Add(year)})
	expired := good
	cert, key := old.Issue(certtest.Validity{From: time.Now().Add(-year), Until: time.Now().Add(-time.Hour)}, host)
	expired.Cert, expired.Key, expired.CA = cert, reference.NewSecret(key), old.PEM

	intermediate := ca.Intermediate(today)
	below := nodetest.Credentials(intermediate, "", host)
	below.CA = ca.PEM
	complete := below
	complete.Cert = append(slices.Clone(below.Cert), intermediate.PEM...)

	future := certtest.NewCA(t, certtest.Validity{From: time.Now().Add(year), Until: time.Now().Add(2 * year)})
	twoRoots := good
	twoRoots.CA = append(slices.Clone(ca.PEM), future.PEM...)

	with := func(edit func(*node.Credentials)) node.Credentials {
		c := good
		edit(&c)
		return c
	}
	other := nodetest.Credentials(ca, "", host)

	cases := map[string]struct {
		creds   node.Credentials
		hosts   []string
		now     time.Time
		warning string
		fails   []string
	}{
		"good":                       {creds: good, hosts: []string{host, "10.0.0.1"}},
		"intermediate in the chain":  {creds: complete, hosts: []string{host}},
		"a root of later days":       {creds: twoRoots, hosts: []string{host}},
		"clock behind":               {creds: good, hosts: []string{host}, now: time.Now().Add(-year), warning: "the clock may be behind"},
		"expired":                    {creds: expired, hosts: []string{host}, fails: []string{"expired at"}},
		"expired and another host":   {creds: expired, hosts: []string{"x.example"}, fails: []string{"expired at", "not valid for x.example"}},
		"intermediate missing":       {creds: below, hosts: []string{host}, fails: []string{"does not chain up to a CA in credential strongroom.tls.ca"}},
		"another CA":                 {creds: with(func(c *node.Credentials) { c.CA = old.PEM }), fails: []string{"does not chain up to"}},
		"another name and address":   {creds: good, hosts: []string{"vault-2.example.net", "10.0.0.2"}, fails: []string{"vault-2.example.net", "10.0.0.2"}},
		"key of another certificate": {creds: with(func(c *node.Credentials) { c.Key = other.Key }), fails: []string{"strongroom.tls.key", "does not match"}},
		"key beside the certificate": {creds: with(func(c *node.Credentials) { c.Cert = append(slices.Clone(c.Cert), c.Key.Reveal()...) }), fails: []string{"only certificates are allowed"}},
		"CA certificate first":       {creds: with(func(c *node.Credentials) { c.Cert = ca.PEM }), fails: []string{"the first certificate is a CA certificate"}},
		"no PEM certificate found":   {creds: with(func(c *node.Credentials) { c.Cert = []byte("x") }), fails: []string{"strongroom.tls.crt", "no PEM certificate found"}},
		"damaged certificate": {creds: with(func(c *node.Credentials) {
			c.CA = []byte("-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n")
		}), fails: []string{"certificate 1"}},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			now := c.now
			if now.IsZero() {
				now = time.Now()
			}
			warnings, err := reference.CheckTLS(c.creds.Material, c.hosts, now)
			if (err == nil) != (len(c.fails) == 0) {
				t.Fatalf("got error %v, want one with %q", err, c.fails)
			}
			for _, want := range c.fails {
				if !strings.Contains(hints.Render(err), want) {
					t.Errorf("error %q lacks %q", err, want)
				}
			}
			if got := strings.Join(warnings, "\n"); !strings.Contains(got, c.warning) || (got != "") != (c.warning != "") {
				t.Errorf("got warnings %q, want %q", got, c.warning)
			}
		})
	}
}

// The cases are those of Vault's auth method cert, which verifies a chain for the usage clientAuth.
func TestCheckClient(t *testing.T) {
	today := certtest.Today()
	ca := certtest.NewCA(t, today)
	intermediate := ca.Intermediate(today)
	for name, c := range map[string]struct {
		issuer *certtest.CA
		usages []x509.ExtKeyUsage
		now    time.Time
		fails  bool
	}{
		"both":                        {ca, []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}, time.Now(), false},
		"without usages":              {ca, nil, time.Now(), false},
		"any":                         {ca, []x509.ExtKeyUsage{x509.ExtKeyUsageAny}, time.Now(), false},
		"server":                      {ca, []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}, time.Now(), true},
		"server, clock behind":        {ca, []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}, time.Now().Add(-9000 * time.Hour), true},
		"server, by the intermediate": {intermediate, []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}, time.Now(), true},
		"both, by the intermediate":   {intermediate, []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}, time.Now(), false},
	} {
		cert, _ := c.issuer.IssueFor(c.usages, today, "a.example")
		chain, err := certificates.Parse(append(cert, intermediate.PEM...))
		if err != nil {
			t.Fatal(err)
		}
		cas, err := certificates.Parse(ca.PEM)
		if err != nil {
			t.Fatal(err)
		}
		err = reference.CheckClient(chain, cas, c.now)
		if (err != nil) != c.fails || err != nil && !strings.Contains(err.Error(), "lacks the extended key usage clientAuth") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
