//go:build slow

package renewal

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/keyring"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/commandtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/world"
	"github.com/strongroom/strongroom/internal/vault"
)

// balancer is the name of a load balancer that does not exist.
const balancer = "vault.example.net"

const config = `cluster { name = "prod" }
api_addr     = "https://{{ GetInterfaceIP \"eth0\" }}:8200"
cluster_addr = "https://{{ GetInterfaceIP \"eth0\" }}:8201"
firewall {
  api_clients   = ["10.99.0.1"]
  cluster_peers = ["10.99.0.0/24"]
  monitoring    = ["10.99.0.1"]
  egress        = ["10.99.0.1"]
}
join {
  leader { address = "https://10.99.0.11:8200" }
  leader { address = "https://10.99.0.12:8200" }
  leader { address = "https://10.99.0.13:8200" }
}
raft { performance_multiplier = 3 }
operator { clients = ["10.99.0.1"] }
auth "cert" {}
snapshot {
  recipients = ["age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75"]
  sink "file" {}
}
` + world.SealBlock

// site is three machines that are still off, and an operator's directory with both CAs.
type site struct {
	*world.World
	t                   *testing.T
	programs, directory string
	image               *world.Image
	machines            []*world.Node
	root                *certtest.CA
}

func host(i int) string { return fmt.Sprint(world.Subnet, 11+i) }

// newSite returns nil outside the world's namespaces.
func newSite(t *testing.T) *site {
	programs := world.Build(t, "hostcheck", "imagebuild")
	server := servertest.Program(t)
	if !world.Enter(t) {
		return nil
	}
	s := &site{World: world.New(t), t: t, programs: programs, directory: t.TempDir()}
	s.succeeds("certificate create-ca ca --nodes " + balancer + " --nodes 10.99.0.0/24")
	s.succeeds("certificate create-operator-ca operators")
	s.succeeds("certificate issue operators --name alice --role admin --output alice.pem")
	s.root = certtest.LoadCA(t, s.read("ca/ca.pem"), s.read("ca/ca-key.pem"))
	s.image = s.NewImage(programs+"/hostcheck", server)
	for i := range 3 {
		m := s.NewNode(fmt.Sprint("node-", i+1), host(i), s.image, 256)
		m.Provide(map[string][]byte{node.CredentialCA: s.root.PEM, node.CredentialOperatorCA: s.read("operators/operator-ca.crt")})
		s.machines = append(s.machines, m)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(s.machines[0].Journal("--unit=hostcheck-bootstrap.service", "--lines=30", "--output=cat"))
		}
	})
	return s
}

func (s *site) read(name string) []byte {
	return must.Get(os.ReadFile(filepath.Join(s.directory, name)))
}

func (s *site) write(name, content string) {
	must.NoError(s.t, os.WriteFile(filepath.Join(s.directory, name), []byte(content), 0o600))
}

// run runs imagebuild. The variables have the form NAME=VALUE.
func (s *site) run(line string, variables ...string) (string, error) {
	command := exec.CommandContext(s.t.Context(), s.programs+"/imagebuild", strings.Fields(line)...)
	command.Dir = s.directory
	command.Stdin = commandtest.Agreeing(s.t)
	command.Env = append(variables, "HOME="+s.directory)
	out, err := command.CombinedOutput()
	s.t.Logf("%s $ imagebuild %s\n%s", time.Now().Format(time.TimeOnly), line, out)
	return string(out), err
}

func (s *site) succeeds(line string, variables ...string) string {
	s.t.Helper()
	out, err := s.run(line, variables...)
	must.NoError(s.t, err)
	return out
}

// fails requires that a command fails with a text, and changes no certificate.
func (s *site) fails(line, want string) {
	s.t.Helper()
	before := s.presented()
	if out, err := s.run(line); err == nil || !strings.Contains(out, want) {
		s.t.Fatalf("got %v, want a failure with %q", err, want)
	}
	if !slices.EqualFunc(before, s.presented(), (*x509.Certificate).Equal) {
		s.t.Fatal("a certificate has changed")
	}
}

// shows waits until a command prints a text for each node.
func (s *site) shows(line, want string) {
	s.t.Helper()
	printed := func() bool {
		out, _ := s.run(line)
		return strings.Count(out, want) >= len(s.machines)
	}
	if !eventually.Every(3*time.Second, world.Patience, printed) {
		s.t.Fatalf("%s does not print %q for each node", line, want)
	}
}

func (s *site) addContext() {
	s.succeeds("node context add prod --cluster-ca ca/ca.pem --certificate alice.pem" +
		fmt.Sprintf(" --node %s --node %s --node %s", host(0), host(1), host(2)))
}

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
	s.succeeds("certificate renew --all --yes")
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
	checker := http.Client{Transport: &http.Transport{TLSClientConfig: s.asClient(), DisableKeepAlives: true}}
	for i := range s.machines {
		eventually.Succeeds(s.t, host(i)+" is healthy", world.Patience, func() error {
			response, err := checker.Get("https://" + host(i) + ":9810/healthz")
			if err != nil {
				return err
			}
			defer response.Body.Close()
			if body, _ := io.ReadAll(response.Body); response.StatusCode != http.StatusOK {
				return fmt.Errorf("%s: %s", response.Status, body)
			}
			return nil
		})
	}
}
