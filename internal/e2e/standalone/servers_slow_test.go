//go:build slow

package standalone

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/node/keyring"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/world"
	"github.com/strongroom/strongroom/internal/vault"
)

func (s *site) server(i int) *vault.Client {
	return vault.New(vault.Options{Address: "https://" + host(i) + ":8200", CAs: certificates.Pool(s.root.PEM), Timeout: time.Minute})
}

func (s *site) asClient() *tls.Config { return vault.TLS(certificates.Pool(s.root.PEM), balancer) }

// presented returns the certificate of each server, as a client of the load balancer verifies it.
func (s *site) presented() (all []*x509.Certificate) {
	s.t.Helper()
	for i := range s.machines {
		conn, err := tls.Dial("tcp", host(i)+":8200", s.asClient())
		must.NoError(s.t, err)
		all = append(all, conn.ConnectionState().PeerCertificates[0])
		conn.Close()
	}
	return all
}

// renewedSince returns an error unless each server has a new key, with a certificate of the intermediate CA.
func (s *site) renewedSince(before []*x509.Certificate) error {
	root := must.Get(certificates.Parse(s.root.PEM))[0]
	for i, cert := range s.presented() {
		if keyring.Certifies(cert, before[i].PublicKey) || cert.CheckSignatureFrom(root) == nil {
			return fmt.Errorf("%s has its old key, or a certificate of the root", host(i))
		}
	}
	return nil
}

// renew requires that all nodes renew without a restart.
func (s *site) renew() {
	s.t.Helper()
	before := s.presented()
	starts := s.starts()
	s.alice.does("certificate renew --all --yes")
	must.NoError(s.t, s.renewedSince(before))
	s.requireStarts(starts)
}

// starts counts how often the servers have started.
func (s *site) starts() (n int) {
	product := servertest.Product()
	for _, m := range s.machines {
		n += strings.Count(m.Journal("--unit="+product.Unit), product.Name+" server started")
	}
	return n
}

func (s *site) requireStarts(want int) {
	s.t.Helper()
	if got := s.starts(); got != want {
		s.t.Fatalf("the servers have started %d times, want %d", got, want)
	}
}

// awaitHealth waits until a load balancer would send traffic to each node.
func (s *site) awaitHealth() {
	s.t.Helper()
	for i := range s.machines {
		s.awaitPage(i, "/healthz", http.StatusOK)
	}
}

// awaitPage waits until an agent responds to the admin with a status, and with a page that contains some texts.
func (s *site) awaitPage(i int, path string, status int, texts ...string) {
	s.t.Helper()
	config := s.asClient()
	config.Certificates = []tls.Certificate{must.Get(tls.X509KeyPair(s.read("alice.pem"), s.read("alice.pem")))}
	agent := http.Client{Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}, Timeout: time.Minute}
	eventually.Succeeds(s.t, fmt.Sprintf("%s%s says %d %q", host(i), path, status, texts), world.Patience, func() error {
		response, err := agent.Get("https://" + host(i) + ":9810" + path)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		page, err := io.ReadAll(response.Body)
		isMissing := func(text string) bool { return !strings.Contains(string(page), text) }
		if response.StatusCode != status || slices.ContainsFunc(texts, isMissing) {
			return fmt.Errorf("%s: %.1500s", response.Status, page)
		}
		return err
	})
}

// fails requires that a command fails with a text, and changes no certificate.
func (s *site) fails(line, want string) {
	s.t.Helper()
	before := s.presented()
	s.alice.cannot(line, want)
	if !slices.EqualFunc(before, s.presented(), (*x509.Certificate).Equal) {
		s.t.Fatal("a certificate has changed")
	}
}

// shows waits until a command prints a text for each node.
func (s *site) shows(line, want string) {
	s.t.Helper()
	printed := func() bool {
		out, _ := s.alice.command(line).CombinedOutput() // It may fail meanwhile.
		return strings.Count(string(out), want) >= len(s.machines)
	}
	if !eventually.Every(3*time.Second, world.Patience, printed) {
		s.t.Fatalf("%s does not print %q for each node", line, want)
	}
}
