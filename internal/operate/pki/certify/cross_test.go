package certify

import (
	"crypto/x509"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// company has a root CA, and an issuing CA below it.
type company struct{ root, issuing *certtest.CA }

func newCompany(t *testing.T) company {
	root := certtest.NewCA(t, certtest.Today())
	return company{root, root.Intermediate(certtest.Today())}
}

// answer replaces the content of the folder, and returns the cross-certificate.
func (s *site) answer(c company, valid certtest.Validity, changes ...func(*x509.Certificate)) []byte {
	cross := c.issuing.SignCA(must.Get(pki.CrossRequest(filepath.Join(s.dir, pki.RootKeyFile))), valid, changes...)
	must.NoError(s.t, os.MkdirAll(filepath.Join(s.dir, pki.CrossFolder), 0o700))
	must.NoError(s.t, os.WriteFile(filepath.Join(s.dir, pki.CrossFolder, "all.pem"), slices.Concat(c.root.PEM, cross, c.issuing.PEM), 0o600))
	s.Root.Cross = pki.ReadCross(s.dir, s.Root.Certificate)
	return cross
}

func (s *site) removeAnswer() {
	must.NoError(s.t, os.RemoveAll(filepath.Join(s.dir, pki.CrossFolder)))
	s.Root.Cross = pki.ReadCross(s.dir, s.Root.Certificate)
}

// wantChain checks what follows the cluster's own certificates.
func (s *site) wantChain(m *machine, want ...[]byte) {
	s.t.Helper()
	chain := must.Get(certificates.Parse([]byte(m.offered().Current)))
	_, cross := certificates.CutCross(chain, []*x509.Certificate{s.Root.Certificate})
	if string(certificates.Encode(cross)) != string(slices.Concat(want...)) {
		s.t.Errorf("the chain has %d certificates of the company, want %d others", len(cross), len(want))
	}
}

func testCompanyChain(s *site, m *machine) {
	c := newCompany(s.t)
	first := s.answer(c, certtest.Today())
	s.wantSteps("lacks the company's CA")
	s.wantChain(m, first, c.issuing.PEM)
	_, err := s.logIn(node.CertificateLoginRole, m.offered().Current, m.key)
	must.NoError(s.t, err)
	s.wantRenewal(m)
	s.wantChain(m, first, c.issuing.PEM)
	must.NoError(s.t, certificates.VerifyAt(must.Get(certificates.Parse([]byte(m.offered().Current))), certificates.Pool(c.root.PEM), "vault.test", time.Now()))
	s.wantSteps("")

	s.interrupt(math.MaxInt) // A new intermediate CA.
	s.wantRenewal(m)
	s.wantChain(m, first, c.issuing.PEM)

	// No other certificate of the company logs in.
	other, otherKey := c.issuing.Issue(certtest.Today(), "a.vault.test")
	key := must.Get(pki.Pair{Certificate: other, Key: otherKey}.CA()).Key
	if _, err := s.logIn(node.CertificateLoginRole, string(slices.Concat(other, first, c.issuing.PEM)), key); err == nil {
		s.t.Error("a certificate of the company has logged in")
	}

	// An answer that cannot be used changes nothing.
	s.answer(c, certtest.Today(), func(c *x509.Certificate) { c.PermittedDNSDomains = []string{"other.test"} })
	wantError(s.t, must.Get(s.Plan(s.t.Context(), s.selection())).Cross.Err, `does not permit "a.vault.test"`)
	s.wantSteps("")

	second := s.answer(c, certtest.Today())
	s.wantSteps("other certificates of the company's CA")
	s.wantRenewal(m)
	s.wantChain(m, second, c.issuing.PEM)

	testExpiredChain(s, m, c)

	s.removeAnswer()
	plan := must.Get(s.Plan(s.t.Context(), s.selection()))
	if !strings.Contains(strings.Join(plan.Warnings, " "), "WILL FAIL") {
		s.t.Errorf("the warnings are %q", plan.Warnings)
	}
	s.wantSteps("which was removed")
	s.wantRenewal(m)
	s.wantChain(m)
	s.wantSteps("")
}

// testExpiredChain gives the server a chain as it is after its last day.
func testExpiredChain(s *site, m *machine, c company) {
	expired := s.answer(c, certtest.Validity{From: time.Now().AddDate(-1, 0, 0), Until: time.Now().Add(-time.Hour)})
	wantError(s.t, s.Root.Cross.Err, "expired")
	earlier := s.withCross(pki.Cross{Chain: must.Get(certificates.Parse(slices.Concat(expired, c.issuing.PEM)))})
	must.NoError(s.t, earlier.configureIssuer(s.t.Context(), s.asRoot(), "default"))
	for range 2 {
		s.wantRenewal(m)
		s.wantChain(m, expired, c.issuing.PEM)
	}
	s.wantSteps("")
}
