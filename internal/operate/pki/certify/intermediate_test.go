package certify

import (
	"context"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"math"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/cluster/bootstrap/policies"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/vault"
)

func (s *site) startServer() {
	key := certtest.NewKey(s.t)
	cert := must.Get(s.Root.SignNode(key.Public(), []string{"vault.test", "127.0.0.1"}, time.Hour))
	s.server = servertest.Start(s.t, servertest.Program(s.t),
		&servertest.Config{Cert: certtest.PEM(cert), Key: certtest.KeyPEM(s.t, key), CA: s.ca, Storage: "performance_multiplier = 1"})
	s.server.Activate(s.t)
}

func (s *site) asRoot() roles.API {
	return roles.Of(vault.Over(s.server.HTTP.Transport.(*http.Transport), s.server.URL, time.Minute), []byte(s.server.Token))
}

func (s *site) installRoles(admins string) error {
	people := roles.Wanted{Name: "admins", Policy: policies.Admin, CA: string(s.ca), Names: []string{admins}}
	setup := roles.Setup{Mount: "cert", Issuer: true, Roles: append(roles.ForIssuer(string(s.ca), []string{"*.vault.test"}), people)}
	plan, err := roles.Install(s.t.Context(), s.asRoot(), setup)
	if err != nil {
		return err
	}
	return plan.Apply(s.t.Context(), s.asRoot())
}

type tokenResponse struct {
	Auth struct {
		Token string `json:"client_token"`
	}
}

func (s *site) logIn(role, chain string, key crypto.Signer) (*servertest.Client, error) {
	c := servertest.NewClient(s.server.URL, s.ca)
	c.TLS.Certificates = []tls.Certificate{must.Get(tls.X509KeyPair([]byte(chain), certtest.KeyPEM(s.t, key)))}
	var response tokenResponse
	err := c.Try(http.MethodPost, "auth/cert/login", map[string]string{"name": role}, &response)
	c.Token = response.Auth.Token
	return c, err
}

// renew does what a node does, and keeps the result if it can log in with it.
func (s *site) renew(m *machine, commonName, address string, dnsNames ...string) error {
	c, err := s.logIn(node.CertificateLoginRole, m.offered().Current, m.key)
	must.NoError(s.t, err)
	csr := signingRequest(m.key, x509.CertificateRequest{Subject: pkix.Name{CommonName: commonName}, DNSNames: dnsNames,
		IPAddresses: []net.IP{net.ParseIP(address)}})
	var signed struct {
		Data struct {
			Certificate string
			Chain       []string `json:"ca_chain"`
		}
	}
	request := map[string]any{"csr": csr, "remove_roots_from_chain": true}
	if err := c.Try(http.MethodPost, engine+"sign/"+node.ClusterPKIRole, request, &signed); err != nil {
		return err
	}
	chain := signed.Data.Certificate + "\n" + strings.Join(signed.Data.Chain, "\n")
	if _, err := s.logIn(node.CertificateLoginRole, chain, m.key); err != nil {
		return err
	}
	m.install(chain)
	return nil
}

func (s *site) wantRenewal(m *machine) {
	s.t.Helper()
	must.NoError(s.t, s.renew(m, "a.vault.test", "127.0.0.1", "a.vault.test", "vault.test"))
}

// interrupt replaces the intermediate CA, and stops after some requests. It reports whether that was before the end.
func (s *site) interrupt(requests int) bool {
	api := must.Get(s.login(s.t.Context(), askStatuses(s.t.Context(), s.selection().Nodes))).Do
	err := s.replaceIntermediate(s.t.Context(), func(ctx context.Context, method, path string, in, out any) error {
		if requests == 0 {
			return context.Canceled
		}
		requests--
		return api(ctx, method, path, in, out)
	})
	if !errors.Is(err, context.Canceled) {
		must.NoError(s.t, err)
	}
	return err != nil
}

func TestIntermediateInARealServer(t *testing.T) {
	s := newSite(t)
	s.startServer()
	m := s.add("a.vault.test", "127.0.0.1")
	_, err := s.sign()
	wantError(t, err, "roles install --issuer")
	wantError(t, s.installRoles("*.admins.vault.test"), roles.ErrNodeAsPerson.Error())
	must.NoError(t, s.installRoles("*.admins.test"))
	s.wantSteps("the cluster has none")
	s.wantRenewal(m)
	s.wantSteps("")

	run := func(name string, test func(*site, *machine)) {
		t.Run(name, func(t *testing.T) {
			s.t = t
			test(s, m)
		})
	}
	run("nodes get only names of nodes", testNamesAreLimited)
	run("people cannot use or change the engine", testEngineIsProtected)
	run("logins must not overlap", testOverlapIsRefused)
	run("it loses no name that a node needs", testFewerNames)
	run("an interruption does no harm", testInterruptions)
	run("a server that misses an answer is waited for", testMissedAnswer)
	run("it is replaced before it expires", testExpiry)
	run("it passes the company's chain on", testCompanyChain)
	run("it is checked through a member that was not selected", testNewNodesJoin)
	run("the root changes only for all nodes", testNewRoot)
}

func testNamesAreLimited(s *site, m *machine) {
	for _, names := range [][]string{
		{"alice.admins.test", "127.0.0.1", "a.vault.test"},
		{"a.vault.test", "127.0.0.1", "a.vault.test", "alice.admins.test"},
		{"a.vault.test", "127.0.0.1", "a.vault.test", roles.AuthorityName},
		{"a.vault.test", "127.0.0.1", "*.vault.test"},
		{"a.vault.test", "127.0.1.1", "a.vault.test"},
		{"a.vault.test", "::1", "a.vault.test"},
	} {
		if s.renew(m, names[0], names[1], names[2:]...) == nil {
			s.t.Errorf("a node got a valid certificate for %q", names)
		}
	}
	// The constraint holds even for somebody who has the intermediate's key.
	key := certtest.NewKey(s.t)
	ca := must.Get(s.Root.SignIntermediate(key.Public(), "copy"))
	for role, name := range map[string]string{"admins": "alice.admins.test", node.CertificateLoginRole: "a.vault.test"} {
		template := &x509.Certificate{Subject: pkix.Name{CommonName: name}, DNSNames: []string{name}, NotBefore: ca.NotBefore, NotAfter: ca.NotAfter}
		chain := certificates.Encode([]*x509.Certificate{certtest.Sign(s.t, template, ca, m.key.Public(), key), ca})
		if _, err := s.logIn(role, string(chain), m.key); (err != nil) != (role == "admins") {
			s.t.Errorf("the login as %s: %v", name, err)
		}
	}
}

func testEngineIsProtected(s *site, _ *machine) {
	for _, policy := range []string{policies.Admin, policies.Prefix + "provisioner", policies.Certificate} {
		var response tokenResponse
		s.server.Write(s.t, "auth/token/create", map[string]any{"policies": []string{policy}}, &response)
		c := servertest.NewClient(s.server.URL, s.ca)
		c.Token = response.Auth.Token
		for _, path := range []string{"issue/strongroom-node", "sign-verbatim", "roles/strongroom-node", "config/issuers",
			"config/acme", "issuer/default", "root/sign-intermediate", "root/generate/internal"} {
			wantError(s.t, c.Try(http.MethodPost, engine+path, map[string]any{}, nil), "permission denied")
		}
		wantError(s.t, c.Try(http.MethodDelete, "sys/mounts/"+node.ClusterPKIMount, nil, nil), "permission denied")
		wantError(s.t, c.Try(http.MethodPost, "sys/remount", map[string]string{"from": engine, "to": "other"}, nil), "permission denied")
	}
}

func testOverlapIsRefused(s *site, _ *machine) {
	wantError(s.t, s.installRoles("*.admins.vault.test"), roles.ErrNodeAsPerson.Error())
	wantError(s.t, s.installRoles("vault.test"), roles.ErrNodeAsPerson.Error())
	before := s.Root.Nodes
	must.NoError(s.t, s.Root.Nodes.Add("test"))
	_, err := s.sign()
	wantError(s.t, err, `the login "admins"`)
	s.Root.Nodes = before
}

func testFewerNames(s *site, m *machine) {
	right := s.Root.Nodes
	for _, entries := range [][]string{{"valut.test", "127.0.0.0/24"}, {"vault.test", "127.0.0.0/32"}} {
		s.Root.Nodes = newRoot(s.t, entries...).Nodes
		steps, err := s.sign()
		wantError(s.t, err, "is outside the names", "permits names")
		if steps != "" {
			s.t.Errorf("the plan is %q", steps)
		}
		wantError(s.t, s.KeepIntermediate(s.t.Context(), s.selection().Nodes, 0), "permits names")
		s.wantRenewal(m)
	}
	s.Root.Nodes = newRoot(s.t, "vault.test", "unused.test", "127.0.0.0/16").Nodes
	must.NoError(s.t, s.KeepIntermediate(s.t.Context(), s.selection().Nodes, 0))
	s.Root.Nodes = right
	s.wantSteps("permits names")
	s.wantRenewal(m)
}

func testInterruptions(s *site, m *machine) {
	for requests := 0; ; requests++ {
		domain := fmt.Sprintf("more-%d.unused.test", requests)
		must.NoError(s.t, s.Root.Nodes.Add(domain))
		if !s.interrupt(requests) {
			return
		}
		s.wantRenewal(m)
		s.wantSteps("Sign an intermediate CA")
		must.NoError(s.t, s.renew(m, "a.vault.test", "127.0.0.1", "a.vault.test", domain))

		// The same for the first intermediate CA.
		s.server.Call(s.t, http.MethodDelete, "sys/mounts/"+node.ClusterPKIMount, nil, nil)
		must.NoError(s.t, roles.EnableIssuer(s.t.Context(), s.asRoot()))
		if s.interrupt(requests) {
			s.wantSteps("Sign an intermediate CA")
		} else { // It takes one request less, because there is no chain to read.
			s.wantSteps("")
		}
		s.wantRenewal(m)
	}
}

func testMissedAnswer(s *site, m *machine) {
	must.NoError(s.t, roles.SetIssuingDomains(s.t.Context(), s.asRoot(), []string{"other.test"}))
	plan := must.Get(s.Plan(s.t.Context(), s.selection()))

	patient := s.Signer
	patient.Say = func(string) { m.setServer(operator.ServerActive) }
	defer m.setServer(operator.ServerActive)

	m.setServer(operator.ServerSealed)
	wantError(s.t, patient.Apply(s.t.Context(), plan, time.Minute), errDormant.Error())

	m.setServer(operator.ServerUnknown)
	if missed := must.Get(s.Plan(s.t.Context(), s.selection())); plan.FoundNoServer() || !missed.FoundNoServer() {
		s.t.Errorf("the failures are %v with an answer, and %v without", plan.Failures, missed.Failures)
	}
	must.NoError(s.t, patient.Apply(s.t.Context(), plan, time.Minute))
	s.wantSteps("")
}

func testExpiry(s *site, m *machine) {
	end := s.Root.Certificate.NotAfter
	s.Root.Certificate.NotAfter = time.Now().AddDate(0, 0, 20).Truncate(time.Second)
	s.interrupt(math.MaxInt)
	s.wantRenewal(m) // although the CA ends before the usual lifetime
	s.wantSteps("")  // because a new one would not last longer
	s.Root.Certificate.NotAfter = end
	s.wantSteps("valid only until")
	s.wantRenewal(m)
}

func testNewNodesJoin(s *site, _ *machine) {
	for _, name := range []string{"b.vault.test", "c.vault.test"} {
		s.add(name).status.Server.State = operator.ServerSealed
	}
	selection := s.selection()
	selection.Nodes = selection.Members[1:]
	s.machines = s.machines[:1]
	plan := must.Get(s.Plan(s.t.Context(), selection))
	if err := s.Apply(s.t.Context(), plan, 0); err != nil || len(plan.Steps) != 2 {
		s.t.Errorf("got the steps %q and %v", plan.Steps, err)
	}
}

func testNewRoot(s *site, m *machine) {
	s.Root = newRoot(s.t, "vault.test", "127.0.0.1")
	s.ca = slices.Concat(s.ca, certtest.PEM(s.Root.Certificate))
	must.NoError(s.t, s.installRoles("*.admins.test"))
	steps, err := s.sign()
	wantError(s.t, err, "does not trust this CA", errOtherRoot.Error())
	if steps != "" {
		s.t.Errorf("the plan announces what is then refused: %q", steps)
	}
	m.mu.Lock()
	m.offer.CA = string(s.ca)
	m.mu.Unlock()
	s.wantSteps(otherRoot)
	s.wantRenewal(m)
	chain := must.Get(certificates.Parse([]byte(m.offered().Current)))
	must.NoError(s.t, chain[1].CheckSignatureFrom(s.Root.Certificate))
}
