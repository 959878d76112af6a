//go:build slow

package clusters

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
	"filippo.io/age/armor"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/world"
	"github.com/strongroom/strongroom/internal/vault"
)

const clusterName = "vault.example.net"

// cluster is three nodes, numbered from 1, and the people who operate them at the hub.
type cluster struct {
	*world.World
	t       *testing.T
	nodes   map[int]*world.Node
	port    string // of the API
	ca      []byte
	scraper []tls.Certificate   // for the agents
	key     *age.X25519Identity // of the key holder, the provisioner and the backups
}

func address(n int) string  { return fmt.Sprint(world.Subnet, 10+n) }
func hostName(n int) string { return fmt.Sprintf("node-%d.%s", n, clusterName) }

func newCluster(t *testing.T, programs, port string) *cluster {
	return newClusterOf(t, programs, port, 3)
}

func newClusterOf(t *testing.T, programs, port string, nodes int) *cluster {
	c := &cluster{World: world.New(t), t: t, nodes: map[int]*world.Node{}, port: port}
	var err error
	if c.key, err = agekey.Generate(); err != nil {
		t.Fatal(err)
	}
	image := c.NewImage(programs+"/hostcheck", servertest.Program(t), map[string]string{"api_port": port})
	for n := 1; n <= nodes; n++ {
		c.nodes[n] = c.NewNode(fmt.Sprint("node-", n), address(n), image, 512)
		c.Name(hostName(n), address(n))
		c.Shell(`mkdir -p $1 && mount -t tmpfs -o mode=700 shares $1`, c.file(n, "bootstrap")) // the key holders' volume
	}
	return c
}

// file returns where the test finds a file below /var/lib/hostcheck of a node.
func (c *cluster) file(n int, name string) string {
	return fmt.Sprintf("%s/node-%d/var/lib/hostcheck/%s", world.Directory, n, name)
}

// bootstrap returns the block for the first node.
func (c *cluster) bootstrap(nodes string) string {
	return fmt.Sprintf(`
bootstrap {
  here      = true
  threshold = 1
  nodes     = [%[1]q]
  share "alice" {
    age = %[2]q
    sink "file" { path = "/var/lib/hostcheck/bootstrap/alice" }
  }
  login "admins" {
    policy = "admin"
    names  = ["*.admins.example.net"]
  }
  login "break-glass" {
    policy = "break-glass"
    names  = ["*.glass.example.net"]
  }
  provisioner {
    age = %[2]q
    sink "file" { path = "/var/lib/hostcheck/bootstrap/provisioner" }
  }
}
`, nodes, c.key.Recipient())
}

// trust is the configuration of a client of a node, with a certificate if one is given.
func (c *cluster) trust(name string, certificate ...tls.Certificate) *tls.Config {
	config := vault.TLS(certificates.Pool(c.ca), name)
	config.Certificates = certificate
	return config
}

func (c *cluster) client(n int, port string, config *tls.Config) *vault.Client {
	transport := &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}
	return vault.Over(transport, "https://"+net.JoinHostPort(address(n), port), 20*time.Second)
}

// expect waits until a path of a node's agent responds with status 200 and contains a text.
func (c *cluster) expect(n int, name, path, text string) {
	c.t.Helper()
	agent := &http.Client{Timeout: time.Minute, Transport: &http.Transport{TLSClientConfig: c.trust(name, c.scraper...), DisableKeepAlives: true}}
	eventually.Succeeds(c.t, fmt.Sprintf("%s of node %d contains %s", path, n, text), 2*world.Patience, func() error {
		response, err := agent.Get("https://" + address(n) + ":9810" + path)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		if err == nil && (response.StatusCode != http.StatusOK || !regexp.MustCompile(text).Match(body)) {
			err = fmt.Errorf("%s: %.1500s", response.Status, body)
		}
		return err
	})
}

// expectReady waits until a node is a member that passes verification with the agent's token.
func (c *cluster) expectReady(n int, name string) {
	c.t.Helper()
	c.expect(n, name, "/metrics", `\{hostcheck_join_state="ready"\} 1`)
	c.expect(n, name, "/healthz", "")
	c.expect(n, name, "/report", `"stage": ?"(run|member)",\s*"verdict": ?"pass"`)
}

// expectJournal waits until the journal of a unit contains a text.
func (c *cluster) expectJournal(n int, unit, text string) {
	c.t.Helper()
	eventually.Succeeds(c.t, fmt.Sprintf("%s of node %d logs %q", unit, n, text), 2*world.Patience, func() error {
		if log := c.nodes[n].Journal("--unit="+unit, "--output=cat"); !strings.Contains(log, text) {
			return errors.New(log)
		}
		return nil
	})
}

// provisioner returns the token that the bootstrap has delivered.
func (c *cluster) provisioner(client *vault.Client) string {
	c.t.Helper()
	var delivered struct{ Ciphertext string }
	content, err := os.ReadFile(c.file(1, "bootstrap/provisioner"))
	if err = errors.Join(err, json.Unmarshal(content, &delivered)); err != nil {
		c.t.Fatal(err)
	}
	plain, err := age.Decrypt(armor.NewReader(strings.NewReader(delivered.Ciphertext)), c.key)
	if err != nil {
		c.t.Fatal(err)
	}
	wrapping, err := io.ReadAll(plain)
	var unwrapped struct {
		Auth struct {
			Token string `json:"client_token"`
		}
	}
	if err = errors.Join(err, client.Write(c.t.Context(), "sys/wrapping/unwrap", wrapping, nil, &unwrapped)); err != nil {
		c.t.Fatal(err)
	}
	return unwrapped.Auth.Token
}
