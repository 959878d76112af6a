//go:build slow

package clusters

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/rollout"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/world"
	"github.com/strongroom/strongroom/internal/vault"
)

const (
	requiresCertificates = `
    tls_require_and_verify_client_cert = true
    tls_client_ca_file                 = "credential:strongroom.leader.ca"`
	admitsProxies = `
    proxy_protocol_behavior         = "deny_unauthorized"
    proxy_protocol_authorized_addrs = "192.0.2.9"`
	requiresForwarding = `
    x_forwarded_for_authorized_addrs   = "192.0.2.9"
    x_forwarded_for_reject_not_present = true`
)

// canAdmitOnlyProxies is false for OpenBao, for which `node check` refuses that setting.
func canAdmitOnlyProxies() bool { return servertest.Product().ID != "openbao" }

// groupConfig is the node.hcl of a group whose nodes share a certificate, as in a cloud. The test uses port 8443.
func (c *cluster) groupConfig(n int, listener string) string {
	leaders := ""
	for other := range c.nodes {
		leaders += fmt.Sprintf("  leader {\n    address = \"https://%s:%s\"\n    server_name = %q\n  }\n",
			address(other), c.port, clusterName)
	}
	return fmt.Sprintf(`cluster { name = "prod" }
api_addr     = "https://%s:%s"
cluster_addr = "https://%s:8201"
join {
%s}
firewall {
  public_api    = true
  api_clients   = ["10.99.0.1"]
  cluster_peers = ["10.99.0.8/29"]
  monitoring    = ["10.99.0.1"]
  egress        = ["10.99.0.1"]
}
server {
  listener "tcp" {%s
  }
  listener "tcp" { address = "0.0.0.0:8443" }
  listener "tcp" { address = "127.0.0.1:8300" }
}
`, clusterName, c.port, address(n), leaders, listener) + world.SealBlock
}

func (c *cluster) expectMembers(n int, token []byte, want int) {
	c.t.Helper()
	eventually.Succeeds(c.t, fmt.Sprint(want, " members"), 2*world.Patience, func() error {
		members, err := c.client(n, "8443", c.trust(clusterName)).RaftConfiguration(c.t.Context(), token)
		if err == nil && len(members) != want {
			err = fmt.Errorf("%+v", members)
		}
		return err
	})
}

// Each node restricts its API in another way.
func TestClusterWorksBehindARestrictedAPI(t *testing.T) {
	programs := world.Build(t, "hostcheck")
	if !world.Enter(t) {
		return
	}
	listeners := map[int]string{1: admitsProxies, 2: requiresCertificates, 3: requiresForwarding}
	if !canAdmitOnlyProxies() {
		listeners[1] = requiresCertificates
	}
	c := newCluster(t, programs, "443")
	month := certtest.Validity{From: time.Now().Add(-time.Hour), Until: time.Now().Add(720 * time.Hour)}
	ca, clients := certtest.NewCA(t, month), certtest.NewCA(t, month)
	c.ca = ca.PEM
	certificate, key := ca.Issue(month, clusterName)
	c.scraper = []tls.Certificate{must.Get(tls.X509KeyPair(clients.Issue(month, "prometheus")))}
	const scrapers = "telemetry { client_ca = \"credential:strongroom.leader.ca\" }\n"
	for n, machine := range c.nodes {
		config := c.groupConfig(n, listeners[n]) + scrapers + fmt.Sprintf(
			"auth \"cert\" {}\nsnapshot {\n  recipients = [%q]\n  sink \"file\" {}\n}\n", c.key.Recipient())
		if n == 1 {
			config += c.bootstrap(clusterName)
		}
		c.Shell(`mkdir -p $1 && mount -t tmpfs -o mode=700 backups $1`, c.file(n, "snapshots"))
		machine.Provide(map[string][]byte{
			node.CredentialConfig: []byte(config), node.CredentialCert: certificate, node.CredentialKey: key,
			node.CredentialCA: ca.PEM, "strongroom.leader.ca": clients.PEM,
		})
		machine.Start()
	}
	c.expectJournal(1, "hostcheck-bootstrap", "the cluster is ready")
	for n := range c.nodes {
		c.expectReady(n, clusterName)
		if _, err := c.client(n, c.port, c.trust(clusterName)).Health(t.Context()); !vault.TurnedAway(err) {
			t.Errorf("at node %d, a client without certificate and proxy gets: %v", n, err)
		}
	}
	c.expect(1, clusterName, "/metrics/server", "vault_core_unsealed")   // A standby of Vault has no metrics.
	c.Shell(`find $1 -name '*.age' | grep -q .`, c.file(1, "snapshots")) // the bootstrap takes the first one
	c.expectClosedPorts()

	token := c.login(ca.Issue(month, "alice.admins.example.net"))
	c.expectRolloutToConnect(token, clients)
	c.nodes[1].Run("hostcheck leave --retire --yes") // the active node, which steps down first
	c.expectMembers(2, token, 2)
}

func (c *cluster) expectClosedPorts() {
	for _, port := range []string{"8220", "8221", "8300", "8444"} {
		if conn, err := net.DialTimeout("tcp", address(1)+":"+port, time.Second); err == nil {
			conn.Close()
			c.t.Errorf("a client reaches port %s", port)
		}
	}
	c.Plug("stranger", world.Subnet+"99")
	for port, want := range map[string]bool{c.port: true, "8443": false} {
		connect := c.Command("stranger", "timeout", "3", "bash", "-c", "</dev/tcp/"+address(1)+"/"+port)
		if err := connect.Run(); (err == nil) != want {
			c.t.Errorf("public_api: a stranger at port %s: %v", port, err)
		}
	}
}

// expectRolloutToConnect gives the client of a rollout a certificate of the clients' CA, as an operator would.
func (c *cluster) expectRolloutToConnect(token []byte, clients *certtest.CA) {
	t := c.t
	certificate, key := clients.Issue(certtest.Today(), "operator.example.net")
	for variable, content := range map[string][]byte{
		"VAULT_CACERT": c.ca, "VAULT_CLIENT_CERT": certificate, "VAULT_CLIENT_KEY": key,
	} {
		path := filepath.Join(t.TempDir(), "pem")
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
		t.Setenv(variable, path)
	}
	t.Setenv("VAULT_ADDR", "https://"+address(2)+":"+c.port)
	t.Setenv("VAULT_TLS_SERVER_NAME", clusterName)
	t.Setenv("VAULT_TOKEN", string(token))
	source, err := rollout.FromEnvironment(443, 9810)
	if err == nil {
		err = errors.Join(source.Read(t.Context(), "sys/storage/raft/configuration", nil),
			source.Node(t.Context(), address(3)).AgentError)
	}
	if err != nil {
		t.Errorf("a rollout: %v", err)
	}
}

// login returns the token of an administrator.
func (c *cluster) login(certificate, key []byte) []byte {
	c.t.Helper()
	pair, err := tls.X509KeyPair(certificate, key)
	var response struct {
		Auth struct {
			Token string `json:"client_token"`
		}
	}
	if err == nil {
		err = c.client(1, "8443", c.trust(clusterName, pair)).Write(c.t.Context(), "auth/cert/login", nil,
			map[string]string{"name": "admins"}, &response)
	}
	if err != nil {
		c.t.Fatal(err)
	}
	return []byte(response.Auth.Token)
}

// The first node has a restricted API, and so has the second. The third has none yet, as during a rollout.
func TestNodesWithoutClientAuthJoinWithASecondCertificate(t *testing.T) {
	programs := world.Build(t, "hostcheck")
	if !world.Enter(t) {
		return
	}
	c := newCluster(t, programs, "8200")
	month := certtest.Validity{From: time.Now().Add(-time.Hour), Until: time.Now().Add(720 * time.Hour)}
	ca, clients := certtest.NewCA(t, month), certtest.NewCA(t, month)
	c.ca = ca.PEM
	certificate, key := ca.IssueFor([]x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}, month, clusterName)
	second, secondKey := clients.Issue(month, "member.example.net")
	for n, machine := range c.nodes {
		listener := requiresCertificates + requiresForwarding
		if canAdmitOnlyProxies() {
			listener += admitsProxies
		}
		if n == 3 {
			listener = ""
		}
		config := c.groupConfig(n, listener)
		if n == 1 { // It has no token, so it accepts an initialisation by hand only without a join block.
			config = regexp.MustCompile(`(?ms)^join \{.*?^\}\n`).ReplaceAllString(config, "")
		}
		machine.Provide(map[string][]byte{
			node.CredentialConfig: []byte(config + `tls {
  client_cert = "credential:strongroom.tls.client.crt"
  client_key  = "credential:strongroom.tls.client.key"
}`),
			node.CredentialCert: certificate, node.CredentialKey: key, node.CredentialCA: ca.PEM,
			"strongroom.leader.ca": clients.PEM, "strongroom.tls.client.crt": second, "strongroom.tls.client.key": secondKey,
		})
		machine.Start()
	}
	var made struct {
		Token string `json:"root_token"`
	}
	first := c.client(1, "8443", c.trust(clusterName))
	eventually.Succeeds(c.t, "the first server responds", 2*world.Patience, func() error { _, err := first.Health(t.Context()); return err })
	if err := first.Write(t.Context(), "sys/init", nil, map[string]int{"recovery_shares": 1, "recovery_threshold": 1}, &made); err != nil {
		t.Fatal(err)
	}
	c.expectReady(2, clusterName)
	c.expectReady(3, clusterName)
	c.expectMembers(1, []byte(made.Token), 3)
}
