package certify

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http/httptrace"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestOnlyKnownNodesGetCertificatesAndOnlyForNamesOfNodes(t *testing.T) {
	s := newSite(t)
	stranger := s.add("b.vault.test")
	refused := []*machine{stranger, s.add("c.vault.test", "alice.admins.test"), s.add("d.vault.test", "127.0.1.1"),
		s.add("*.vault.test"), s.add("127.0.0.1")}
	good := s.add("127.0.0.1", "a.vault.test")
	_, err := s.sign(stranger)
	wantError(t, err, "--trust", `"alice.admins.test" is outside`, `"127.0.1.1" is outside`, `"*.vault.test" is outside`, "no DNS name")
	for _, m := range refused {
		if m.offered().Current != "" {
			t.Errorf("%q got a certificate", m.offered().Names)
		}
	}
	cert := must.Get(certificates.Parse([]byte(good.offered().Current)))[0]
	if got := fmt.Sprint(cert.Subject, cert.DNSNames, cert.IPAddresses, cert.IsCA); got != "CN=a.vault.test [a.vault.test] [127.0.0.1] false" {
		t.Errorf("the certificate is for %s", got)
	}
}

func TestNodeIsSignedForOnlyWhenItsOwnRenewalIsOverdue(t *testing.T) {
	s := newSite(t)
	m := s.add("a.vault.test")
	for daysLeft, want := range map[int]string{-1: "has expired", 14: "expires on", 16: ""} {
		end := time.Now().AddDate(0, 0, daysLeft)
		template := &x509.Certificate{DNSNames: []string{"a.vault.test"}, NotBefore: end.Add(-roles.NodeLifetime), NotAfter: end}
		before := string(certtest.PEM(certtest.Sign(t, template, s.Root.Certificate, m.key.Public(), s.Root.Key)))
		m.install(before)
		if want == "" {
			_, err := s.sign()
			wantError(t, err, "the cluster is sealed")
		} else {
			s.wantSteps(want)
		}
		if replaced := m.offered().Current != before; replaced != (want != "") {
			t.Errorf("with %d days left, the certificate was replaced: %v", daysLeft, replaced)
		}
	}
	r := must.Get(s.Examine(t.Context(), s.selection().Nodes[0], "new.vault.test"))
	if !strings.Contains(r.Reason, "not valid for new.vault.test") {
		t.Errorf("with another name, the reason is %q", r.Reason)
	}
}

func TestCAOfAnotherClusterSignsNothing(t *testing.T) {
	s := newSite(t)
	s.add("a.vault.test")
	s.Root = newRoot(t, "vault.test")
	_, err := s.sign()
	wantError(t, err, "a cluster with another CA")
	s.ca = certtest.PEM(s.Root.Certificate)
	_, err = s.sign()
	wantError(t, err, "does not trust this CA", "beside the present one")
}

func TestOnlyNodesWithAnotherSourceAreSkipped(t *testing.T) {
	const released = `this node does not make its own key, because its node.hcl has no issuer "cluster"`
	for refusal, skipped := range map[*operator.Error]bool{
		{Code: operator.Refused, Message: released}:                  true,
		{Code: operator.Refused, Message: "no space left on device"}: false,
	} {
		s := newSite(t)
		refuse := func(context.Context, *worker.Call) (any, error) { return nil, refusal }
		s.machines = []*machine{{Node: s.api.Start("old", worker.Handlers{operator.RequestCertificate: refuse})}}
		_, err := s.Examine(t.Context(), s.selection().Nodes[0])
		if err == nil || errors.Is(err, errOtherSource) != skipped {
			t.Errorf("%v: got %v", refusal, err)
		}
	}
}

func TestUnlistedNamesAreKeptOrDroppedWithAWarning(t *testing.T) {
	s := newSite(t)
	m := s.add("127.0.0.1")
	m.offer.Unlisted = []string{"vault.test", "localhost"}
	template := &x509.Certificate{DNSNames: m.offer.Unlisted, IPAddresses: []net.IP{net.ParseIP("127.0.0.1")},
		NotAfter: time.Now().AddDate(1, 0, 0)}
	m.install(string(certtest.PEM(certtest.Sign(t, template, s.Root.Certificate, m.key.Public(), s.Root.Key))))
	plan := must.Get(s.Plan(t.Context(), s.selection()))
	if !strings.Contains(fmt.Sprint(plan.Warnings), "loses the names localhost") {
		t.Errorf("the warnings are %q", plan.Warnings)
	}
	s.wantSteps("the cluster cannot renew")
	if got := must.Get(certificates.Parse([]byte(m.offered().Current)))[0].DNSNames; !slices.Equal(got, []string{"vault.test"}) {
		t.Errorf("the certificate is for %q", got)
	}
}

func TestOnlyAWholeNewClusterIsWaitedFor(t *testing.T) {
	for name, c := range map[string]struct {
		nodes        []string
		waits, fails bool
	}{
		"one node for a restore": {nodes: []string{"a.vault.test"}},
		"a new cluster":          {nodes: []string{"a.vault.test", "b.vault.test"}, waits: true, fails: true},
		"a node has failed":      {nodes: []string{"a.vault.test", "b.vault.test", "other.test"}, fails: true},
	} {
		s := newSite(t)
		for _, name := range c.nodes {
			s.add(name).status.Server.State = operator.ServerUninitialized
		}
		ctx, cancel := context.WithCancel(t.Context())
		s.Say = func(sentence string) {
			if strings.HasPrefix(sentence, "Waiting") {
				cancel()
			}
		}
		err := s.Apply(ctx, must.Get(s.Plan(ctx, s.selection())), time.Hour)
		if waited := ctx.Err() != nil; waited != c.waits || (err != nil) != c.fails {
			t.Errorf("%s: waited %v, got %v", name, waited, err)
		}
		cancel()
	}
}

func TestNodeThatIsNotListeningYetIsAskedAgain(t *testing.T) {
	s := newSite(t)
	m := s.add("a.vault.test")
	m.Stop()
	start := sync.OnceFunc(m.Restart)
	ctx := httptrace.WithClientTrace(t.Context(), &httptrace.ClientTrace{ConnectDone: func(string, string, error) { start() }})
	_, err := s.Examine(ctx, s.selection().Nodes[0])
	must.NoError(t, err)
}

func TestComputerWhoseClockIsBehindReplacesNoGoodCertificate(t *testing.T) {
	s := newSite(t)
	start := time.Now().AddDate(0, 0, 58)
	for _, clock := range []time.Time{start.Add(time.Hour), time.Now()} {
		m := s.add("a.vault.test")
		m.status.Time = clock
		template := &x509.Certificate{DNSNames: m.offer.Names, NotBefore: start, NotAfter: start.Add(roles.NodeLifetime)}
		m.install(string(certtest.PEM(certtest.Sign(t, template, s.Root.Certificate, m.key.Public(), s.Root.Key))))
	}
	nodes := s.selection().Nodes
	_, err := s.Examine(t.Context(), nodes[0])
	wantError(t, err, "this computer's clock")
	// The second node has renewed while the cluster's clocks were ahead.
	if r := must.Get(s.Examine(t.Context(), nodes[1])); !strings.Contains(r.Reason, "not valid yet") {
		t.Errorf("the reason is %q", r.Reason)
	}
}

func TestUnattendedSigningNeitherAddsNorDropsAName(t *testing.T) {
	s := newSite(t)
	s.add("a.vault.test")
	s.add("a.vault.test", "b.vault.test")
	s.add("a.vault.test").offer.Unlisted = []string{"localhost"}
	nodes := s.selection().Nodes
	expected := &node.Config{}
	expected.APIAddr = "https://a.vault.test:8200"
	expected.ClusterAddr = "https://a.vault.test:8201"
	if r := must.Get(s.ExamineUnattended(t.Context(), nodes[0], expected)); r.Reason != noCertificate {
		t.Errorf("the reason is %q", r.Reason)
	}
	_, err := s.ExamineUnattended(t.Context(), nodes[1], expected)
	wantError(t, err, "asks for the name b.vault.test")
	_, err = s.ExamineUnattended(t.Context(), nodes[2], expected)
	wantError(t, err, "would lose the names localhost")
}
