package expiry

import (
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

var now = time.Now().Truncate(time.Second)

// ending is a long life that ends in some days.
func ending(days time.Duration) certtest.Validity {
	return certtest.Validity{From: now.Add(-1000 * Day), Until: now.Add(days * Day)}
}

func parse(files ...[]byte) []*x509.Certificate {
	return must.Get(certificates.Parse(slices.Concat(files...)))
}

// summary returns the name, the state and the days left of each entry.
func summary(entries []Entry) string {
	var parts []string
	for _, e := range Evaluate(entries, now) {
		if e.Spare {
			e.Name = "other"
		}
		parts = append(parts, fmt.Sprintf("%s %s %d", e.Name, e.State, e.Expires.Sub(now)/Day))
	}
	return strings.Join(parts, ", ")
}

func TestCompanysCertificateIsListedApartFromTheNodesOwn(t *testing.T) {
	year := certtest.Validity{From: time.Now().AddDate(-1, 0, 0), Until: time.Now().AddDate(1, 0, 0)}
	root := certtest.NewCA(t, year)
	trusted := parse(root.PEM)
	cross := root.Intermediate(year).Redate(trusted[0], certtest.Validity{From: year.From, Until: time.Now().AddDate(0, 0, 60)})
	leaf, _ := root.Issue(year, "node.example")
	chain := append(parse(leaf), cross)
	e := Entry{Name: "tls.cert"}
	if own := e.Chain(chain, trusted, chain); len(own) != 1 || e.Cross(chain[:1], trusted) != nil {
		t.Errorf("the node's own entries are %v", own)
	}
	if got := e.Cross(chain, trusted)[0]; got.Name != "tls.cert/company-ca" || got.StateAt(time.Now()) != Warning {
		t.Errorf("got %+v", got)
	}
}

func TestTheCAThatIsNeededCounts(t *testing.T) {
	old := certtest.NewCA(t, ending(20))
	next := certtest.NewCA(t, ending(900))
	middle := next.Intermediate(ending(5))
	lapsed := next.Intermediate(ending(-3))
	leafOf := func(ca *certtest.CA) []byte {
		cert, _ := ca.Issue(ending(100), "node.example")
		return cert
	}
	public := parse(next.PEM)
	for range 150 {
		public = append(public, parse(certtest.NewCA(t, ending(-1)).PEM)...)
	}
	for name, c := range map[string]struct {
		cas, chain []*x509.Certificate
		want       string
	}{
		"still on the old CA":  {parse(old.PEM, next.PEM), parse(leafOf(old)), "ca warning 20, cert ok 100, other spare 900"},
		"on the new CA":        {parse(old.PEM, next.PEM, old.PEM), parse(leafOf(next)), "cert ok 100, ca ok 900, other spare 20"},
		"a rotation elsewhere": {parse(old.PEM, next.PEM), nil, "ca ok 900, other spare 20"},
		"a public bundle":      {public, nil, "ca ok 900"},
		"an intermediate in the chain": {parse(next.PEM), parse(leafOf(middle), lapsed.PEM, middle.PEM, next.PEM),
			"cert/issuer-1 critical 5, cert ok 100, ca ok 900"},
		"an intermediate in the bundle": {parse(next.PEM, lapsed.PEM), parse(leafOf(lapsed)),
			"cert/issuer-1 expired -3, cert ok 100, ca ok 900"},
		"intermediates elsewhere": {parse(next.PEM, lapsed.PEM, middle.PEM), nil, "ca critical 5, other spare -3, other spare 900"},
		"a pinned certificate":    {parse(leafOf(old)), nil, "ca ok 100"},
	} {
		entries := Entry{Name: "ca"}.Bundle(c.cas, c.chain)
		if c.chain != nil {
			entries = append(entries, Entry{Name: "cert"}.Chain(c.chain, c.cas, c.chain)...)
		}
		if got := summary(entries); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
	fallback := Entry{Name: "fallback"}.Chain(parse(leafOf(old)), parse(old.PEM, next.PEM), parse(leafOf(next)))
	if got := summary(fallback); got != "fallback/issuer-1 warning 20, fallback ok 100" {
		t.Errorf("a fallback from the CA that the node has left: got %q", got)
	}
}

func TestOnlyALateRenewalIsDue(t *testing.T) {
	for _, life := range []time.Duration{6 * time.Hour, Day, 30 * Day, 365 * Day} {
		chain := []*x509.Certificate{{NotBefore: now, NotAfter: now.Add(life)}}
		issued := Entry{Renews: true}.Chain(chain, nil, nil)[0]
		for age, want := range map[time.Duration]State{
			0: OK, life/3*2 + time.Hour: OK, life / 8 * 7: Warning, life / 100 * 99: Critical, life: Expired,
		} {
			if got := issued.StateAt(now.Add(age)); got != want {
				t.Errorf("after %s of %s: got %s, want %s", age, life, got, want)
			}
		}
		if got := (Entry{}).Chain(chain, nil, nil)[0].StateAt(now.Add(life / 10 * 7)); got != OK {
			t.Errorf("a certificate for %s that its source renews is %s", life, got)
		}
	}
}

func TestLimitKeepsTheMostUrgent(t *testing.T) {
	entries := append(make([]Entry, 2*MaxEntries), Entry{Name: "late"}.Until(time.Time{}, now))
	got := Limit(Evaluate(entries, now))
	if len(got) != MaxEntries || got[0].Name != "late" || !strings.HasPrefix(got[MaxEntries-1].Unknown, "202 less urgent") {
		t.Errorf("got %d entries, from %+v to %+v", len(got), got[0], got[len(got)-1])
	}
}
