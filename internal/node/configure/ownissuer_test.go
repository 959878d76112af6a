package configure_test

import (
	"bytes"
	"context"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/keyring"
	"github.com/strongroom/strongroom/internal/node/keystore"
	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const ownIssuerConfig = `
cluster { name = "test" }
api_addr     = "https://node.example:8200"
cluster_addr = "https://10.0.2.15:8201"
firewall { cluster_peers = ["127.0.0.1"] }
operator { clients = ["192.0.2.7"] }
auth "cert" {}
tls {
  issuer "cluster" { names = ["vault.example"] }
}
`

// enrollee is a node with issuer "cluster", whose clock is some days ahead.
type enrollee struct {
	configure.Options
	t      *testing.T
	root   *certtest.CA
	member *nodetest.Issuer
	day    int
}

// daysFromNow begins a little early, as a CA does.
func daysFromNow(from, until int) certtest.Validity {
	return certtest.Validity{From: time.Now().AddDate(0, 0, from).Add(-time.Hour), Until: time.Now().AddDate(0, 0, until)}
}

func newEnrollee(t *testing.T) *enrollee {
	e := &enrollee{t: t, root: certtest.NewCA(t, daysFromNow(-2, 999))}
	e.member = nodetest.NewIssuer(t, e.root)
	credentials := nodetest.Credentials(e.root, ownIssuerConfig, "node.example", "unlisted.example")
	e.Options, _, _ = machine(t, credentials)
	e.Baked.APIPort = e.member.Port
	e.Baked.OperatorPort = 9811
	e.Now = func() time.Time { return time.Now().AddDate(0, 0, e.day) }
	must.NoError(t, os.MkdirAll(filepath.Dir(e.Root+node.MembersPath), 0o755))
	put(t, e.Root, node.MembersPath, nodetest.IssuerAsMember)
	put(t, e.Root, "etc/group", fmt.Sprintf("vault:x:%[1]d:\nhostcheck-operator:x:%[1]d:\n", os.Getgid()))
	put(t, e.Credentials, node.CredentialOperatorCA, string(certtest.NewCA(t, daysFromNow(-2, 999)).PEM))
	return e
}

// enrolled returns a node that has a certificate of the root for 30 days.
func enrolled(t *testing.T) *enrollee {
	e := newEnrollee(t)
	e.fails(e.boot(), "waits for a certificate for node.example, 10.0.2.15, vault.example\n  hint: run "+node.SignCommand)
	e.sign(e.enrolment().Request)
	must.NoError(t, e.run())
	return e
}

func (e *enrollee) run() error {
	_, err := configure.Run(e.t.Context(), e.Options)
	return err
}

func (e *enrollee) boot() error {
	must.NoError(e.t, os.RemoveAll(e.Root+"/run"))
	must.NoError(e.t, os.Mkdir(e.Root+"/run", 0o755))
	return e.run()
}

func (e *enrollee) renew() error {
	_, err := configure.Renew(e.t.Context(), e.Options, func(context.Context) error { return nil })
	return err
}

func (e *enrollee) enrolment() *configure.Enrolment { return must.Get(configure.ReadEnrolment(e.Root)) }

func (e *enrollee) sign(request []byte) {
	must.NoError(e.t, configure.Order{Chain: e.root.SignRequest(request, daysFromNow(e.day, e.day+30))}.Place(e.Root))
}

func (e *enrollee) working() nodetest.Habits {
	return nodetest.Habits{CA: e.root.Constrained(daysFromNow(-1, 500), "example"), Valid: daysFromNow(e.day, e.day+30)}
}

func (e *enrollee) edit(old, text string) {
	put(e.t, e.Credentials, node.CredentialConfig, strings.Replace(read(e.t, e.Credentials, node.CredentialConfig), old, text, 1))
}

func (e *enrollee) leaf() *x509.Certificate {
	return must.Get(certificates.Parse([]byte(read(e.t, e.Root, "run/vault/tls/tls.crt"))))[0]
}

func (e *enrollee) uses(want *x509.Certificate) {
	e.t.Helper()
	if got := e.leaf(); !got.Equal(want) {
		e.t.Fatalf("the server has another certificate, of %s for %q", got.Issuer, got.DNSNames)
	}
}

func (e *enrollee) fails(err error, want string) {
	e.t.Helper()
	if err == nil || !strings.Contains(hints.Render(err), want) {
		e.t.Fatalf("got %v, want %q", err, want)
	}
}

func TestClusterRenewsADueCertificateWithANewKey(t *testing.T) {
	e := enrolled(t)
	first := e.leaf()
	request := e.enrolment().Request
	e.day = 19
	e.member.Set(e.working())
	must.NoError(t, e.renew())
	e.uses(first)

	e.day = 21
	must.NoError(t, e.renew())
	second := e.leaf()
	if keyring.Certifies(second, first.PublicKey) {
		t.Error("the key is the same")
	}
	_, endorsement, err := nodekey.Unbundle([]byte(read(t, e.Root, node.OperatorDirectory+"/"+node.OperatorIdentityFile)))
	must.NoError(t, err)
	e.uses(must.Get(nodekey.Endorser(endorsement))[0])
	must.NoError(t, e.boot())
	e.uses(second)

	e.sign(request) // It has outlasted the renewal and the boot.
	must.NoError(t, e.renew())
	if e.leaf().Equal(second) {
		t.Error("the operator's certificate is not in use")
	}
}

func TestRenewalInstallsNothingWorse(t *testing.T) {
	isNew := func(c *x509.Certificate) bool { return c.Issuer.CommonName == "test intermediate" }
	for want, spoil := range map[string]func(*enrollee, *nodetest.Habits){
		"is sealed":        func(_ *enrollee, h *nodetest.Habits) { h.Sealed = true },
		"not signed yet":   func(_ *enrollee, h *nodetest.Habits) { h.CA = nil },
		"name constraints": func(e *enrollee, h *nodetest.Habits) { h.CA = e.root.Constrained(h.Valid, "node.example") },
		"does not chain":   func(e *enrollee, h *nodetest.Habits) { h.CA = certtest.NewCA(e.t, h.Valid) },
		"not last longer":  func(e *enrollee, h *nodetest.Habits) { h.CA = e.root.Intermediate(daysFromNow(0, 25)) },
		"node's clock":     func(_ *enrollee, h *nodetest.Habits) { h.Valid = daysFromNow(22, 50) },
		"not valid for vault.example": func(_ *enrollee, h *nodetest.Habits) {
			h.Change = func(c *x509.Certificate) { c.DNSNames = c.DNSNames[:1] }
		},
		"lacks a usage": func(_ *enrollee, h *nodetest.Habits) {
			h.Change = func(c *x509.Certificate) { c.ExtKeyUsage = c.ExtKeyUsage[:1] }
		},
		"new certificate cannot log in at auth/cert as strongroom-certificate": func(_ *enrollee, h *nodetest.Habits) {
			h.Refuses = func(_ string, c *x509.Certificate) bool { return isNew(c) }
		},
		"new certificate cannot log in at auth/cert as strongroom-node": func(_ *enrollee, h *nodetest.Habits) {
			h.Refuses = func(role string, c *x509.Certificate) bool { return isNew(c) && role == "strongroom-node" }
		},
	} {
		t.Run(want, func(t *testing.T) {
			e := enrolled(t)
			first := e.leaf()
			e.day = 21
			habits := e.working()
			spoil(e, &habits)
			e.member.Set(habits)
			e.fails(e.renew(), want)
			e.uses(first)
			must.NoError(t, e.boot())
			e.uses(first)
		})
	}
}

func TestRenewalIgnoresARoleThatRefusedTheOldCertificateToo(t *testing.T) {
	e := enrolled(t)
	e.day = 21
	habits := e.working()
	habits.Refuses = func(role string, _ *x509.Certificate) bool { return role == "strongroom-node" }
	e.member.Set(habits)
	must.NoError(t, e.renew())
}

func TestMemberStartsWithAnExpiredCertificateUntilItIsReplaced(t *testing.T) {
	e := enrolled(t)
	first := e.leaf()
	e.day = 31
	must.NoError(t, e.boot())
	e.uses(first)
	e.fails(e.renew(), node.SignCommand)
	e.sign(e.enrolment().Request)
	must.NoError(t, e.renew())
}

func TestMemberStartsWithoutANameThatItsSourceHasAdded(t *testing.T) {
	e := enrolled(t)
	first := e.leaf()
	e.edit(`"vault.example"`, `"vault.example", "added.example"`)
	must.NoError(t, e.boot())
	e.uses(first)
	e.member.Set(e.working())
	must.NoError(t, e.renew())
	must.NoError(t, e.leaf().VerifyHostname("added.example"))
}

func TestReloadFailsUnlessItGetsItsNewName(t *testing.T) {
	for _, name := range []string{"node.example", "vault.example"} {
		e := enrolled(t)
		first := e.leaf()
		e.edit(name, "new.example")
		must.Get(configure.BeginTrial(e.Root, nil, false))
		e.fails(e.run(), "has no certificate for new.example")
		e.uses(first)
	}
}

func TestReturnFromAReloadFindsThePreviousCertificate(t *testing.T) {
	for _, powerCut := range []bool{false, true} {
		e := enrolled(t)
		first := e.leaf()
		e.member.Set(e.working())
		e.edit("node.example", "new.example")
		trial := must.Get(configure.BeginTrial(e.Root, nil, false))
		must.NoError(t, e.run())
		must.NoError(t, e.renew())
		if got, want := e.leaf().DNSNames, []string{"new.example", "vault.example"}; !slices.Equal(got, want) {
			t.Fatalf("got %q, want %q", got, want)
		}
		e.member.Set(nodetest.Habits{Sealed: true})
		if powerCut {
			must.NoError(t, e.boot())
		} else {
			must.NoError(t, trial.Revert())
			must.NoError(t, e.run())
			must.NoError(t, trial.End())
		}
		if got := e.enrolment().Names[0]; got != "node.example" {
			t.Errorf("the request is still for %s", got)
		}
		must.NoError(t, e.renew())
		e.uses(first)
		if ring := must.Get(keyring.Decode(must.Get(keystore.Store{Root: e.Root}.Read(keyring.Secret)))); len(ring.Pairs) != 1 {
			t.Errorf("the node keeps %d pairs", len(ring.Pairs))
		}
	}
}

func TestFallbackGivesWayWithoutLosingItsNames(t *testing.T) {
	e := newEnrollee(t)
	e.edit("tls {", "tls {\nfallback {}")
	must.NoError(t, e.boot())
	e.fails(e.renew(), "uses its fallback certificate")
	for _, e.day = range []int{0, 21} {
		if got := e.enrolment().Unlisted; !slices.Equal(got, []string{"unlisted.example"}) {
			t.Errorf("day %d: the request has the unlisted names %q", e.day, got)
		}
		e.member.Set(e.working())
		must.NoError(t, e.renew())
		if missing := keyring.Missing(e.leaf(), []string{"vault.example", "unlisted.example"}); len(missing) > 0 {
			t.Errorf("day %d: the certificate lacks %q", e.day, missing)
		}
	}
	must.NoError(t, os.Remove(filepath.Join(e.Credentials, node.CredentialKey)))
	must.NoError(t, e.boot())
}

func TestOldCertificateLogsInForOneOfANewCA(t *testing.T) {
	e := enrolled(t)
	e.root = certtest.NewCA(t, daysFromNow(-2, 999))
	put(t, e.Credentials, node.CredentialCA, string(e.root.PEM))
	e.fails(e.boot(), "does not chain up to a CA in tls.ca")
	moved := nodetest.NewIssuer(t, e.root)
	moved.Set(e.working())
	e.Baked.APIPort = moved.Port
	must.NoError(t, e.run())
}

func TestLockedStoreKeepsItsKeyAndADamagedOneBeginsAnew(t *testing.T) {
	e := newEnrollee(t)
	must.NoError(t, os.MkdirAll(filepath.Dir(e.Root+keystore.UnitPath), 0o755))
	put(t, e.Root, keystore.UnitPath, "")
	store := keystore.Store{Root: e.Root}
	partition := t.TempDir()
	must.NoError(t, store.Unlock(partition))
	e.fails(e.run(), "waits for a certificate")
	file := must.Get(filepath.Glob(e.Root + keystore.Directory + "/tls*"))[0]
	before := must.Get(os.ReadFile(file))

	e.fails(e.boot(), "locked")
	if !bytes.Equal(before, must.Get(os.ReadFile(file))) {
		t.Error("the locked keyring has changed")
	}

	must.NoError(t, store.Unlock(partition))
	must.NoError(t, os.WriteFile(file, before[1:], 0o600))
	e.fails(e.run(), "waits for a certificate")
	e.sign(e.enrolment().Request)
	must.NoError(t, e.run())
}

func TestClusterIssuerRequiresASourceOfTheFirstCertificate(t *testing.T) {
	e := newEnrollee(t)
	e.edit("operator {", "# operator {")
	e.fails(e.boot(), "requires a source for the node's first certificate")
}
