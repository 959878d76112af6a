//go:build slow

package moving

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/world"
	"github.com/strongroom/strongroom/internal/testkit/writertest"
	"github.com/strongroom/strongroom/internal/vault"
)

const nodeName = "vault.example.net"

type object = map[string]any

// cluster is the servers of a world, which share one certificate. Each is named by its address.
type cluster struct {
	*world.World
	t                *testing.T
	ca               *certtest.CA
	certificate, key []byte
	hosts            []string // at which a server may run
	clients          map[string]*vault.Client
	web              *http.Client
	root             []byte
	share            string // the only key share
}

func newCluster(t *testing.T, numbers ...int) *cluster {
	c := &cluster{World: world.New(t), t: t, ca: certtest.NewCA(t, certtest.Today()), clients: map[string]*vault.Client{}}
	cas := certificates.Pool(c.ca.PEM)
	for _, n := range numbers {
		host := fmt.Sprint(world.Subnet, n)
		c.hosts = append(c.hosts, host)
		c.clients[host] = vault.New(vault.Options{Address: "https://" + host + ":8200", CAs: cas, Timeout: 30 * time.Second, Connections: 8})
	}
	c.certificate, c.key = c.ca.Issue(certtest.Today(), append([]string{nodeName}, c.hosts...)...)
	c.web = &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{TLSClientConfig: vault.TLS(cas, ""), DisableKeepAlives: true}}
	return c
}

// credentials are those of a node with this node.hcl.
func (c *cluster) credentials(config string) map[string][]byte {
	return map[string][]byte{
		node.CredentialConfig: []byte(config), node.CredentialCert: c.certificate, node.CredentialKey: c.key, node.CredentialCA: c.ca.PEM,
	}
}

// initialize makes the first server a cluster with a KV engine.
func (c *cluster) initialize() {
	var keys struct {
		Token  string   `json:"root_token"`
		Shares []string `json:"recovery_keys"`
	}
	eventually.Succeeds(c.t, "the cluster is initialized", world.Patience, func() error {
		return c.clients[c.hosts[0]].Write(c.t.Context(), "sys/init", nil, object{"recovery_shares": 1, "recovery_threshold": 1}, &keys)
	})
	c.root, c.share = []byte(keys.Token), keys.Shares[0]
	c.write("sys/storage/raft/autopilot/configuration", object{"server_stabilization_time": "1s"}, nil)
	c.write("sys/mounts/"+writertest.Engine, object{"type": "kv-v2"}, nil)
}

// active returns the host of the active node, or "".
func (c *cluster) active() string {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	found := make(chan string, len(c.hosts))
	for _, host := range c.hosts {
		go func() {
			if h, err := c.clients[host].Health(ctx); err != nil || !h.Initialized || h.Sealed || h.Standby {
				host = ""
			}
			found <- host
		}()
	}
	for range c.hosts {
		if host := <-found; host != "" {
			return host
		}
	}
	return ""
}

func (c *cluster) awaitActive() (host string) {
	c.t.Helper()
	c.onActive("a node is active", func(*vault.Client) error {
		if host = c.active(); host == "" {
			return errors.New("no node is active")
		}
		return nil
	})
	return host
}

func (c *cluster) onActive(what string, request func(*vault.Client) error) {
	c.t.Helper()
	eventually.Succeeds(c.t, what, world.Patience, func() error {
		if host := c.active(); host != "" {
			return request(c.clients[host])
		}
		return errors.New("no node is active")
	})
}

func (c *cluster) write(path string, body object, out any) {
	c.t.Helper()
	c.onActive("write "+path, func(v *vault.Client) error { return v.Write(c.t.Context(), path, c.root, body, out) })
}

func (c *cluster) read(path string, out any) {
	c.t.Helper()
	c.onActive("read "+path, func(v *vault.Client) error { return v.Read(c.t.Context(), path, c.root, out) })
}

// awaitVoters waits until exactly these hosts are the members, and all are healthy voters.
func (c *cluster) awaitVoters(hosts ...string) {
	c.t.Helper()
	c.onActive(fmt.Sprint(hosts, " are healthy voters"), func(v *vault.Client) error {
		members, err := v.RaftConfiguration(c.t.Context(), c.root)
		state, stateErr := v.AutopilotState(c.t.Context(), c.root)
		if err := errors.Join(err, stateErr); err != nil {
			return err
		}
		for _, m := range members {
			if len(members) != len(hosts) || !m.Voter || !state.Servers[m.ID].Healthy || !slices.Contains(hosts, strings.TrimSuffix(m.Address, ":8201")) {
				return fmt.Errorf("%+v, %+v", members, state)
			}
		}
		return nil
	})
}

// agent returns the status code and the page at a path of an agent.
func (c *cluster) agent(host, path string) (int, string) {
	response, err := c.web.Get("https://" + host + ":9810" + path)
	if err != nil {
		return 0, hints.Render(err)
	}
	defer response.Body.Close()
	page, _ := io.ReadAll(response.Body) // what is missing fails the test
	return response.StatusCode, string(page)
}

// awaitPage waits until an agent responds with a status code and a page that contains all parts.
func (c *cluster) awaitPage(host, path string, code int, parts ...string) {
	c.t.Helper()
	eventually.Succeeds(c.t, fmt.Sprintf("%s%s says %d %q", host, path, code, parts), world.Patience, func() error {
		got, page := c.agent(host, path)
		if got != code || slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(page, part) }) {
			return fmt.Errorf("%d %s", got, page)
		}
		return nil
	})
}

func (c *cluster) join(host string) report.Join {
	c.t.Helper()
	var d struct{ Join report.Join }
	_, page := c.agent(host, "/report")
	must.NoError(c.t, json.Unmarshal([]byte(page), &d))
	return d.Join
}

// startWriter writes to the active node.
func (c *cluster) startWriter() *writertest.Writer {
	return writertest.Start(c.t, writertest.Options{Pause: 200 * time.Millisecond, Connect: func() *api.Client {
		return writertest.Direct("https://"+cmp.Or(c.active(), c.hosts[0])+":8200", "", c.ca.PEM, string(c.root))
	}})
}
