package configure

import (
	"context"
	"crypto/x509"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
)

// nodeWith returns a new machine, and a parser of node.hcl files that contain a text.
func nodeWith(t *testing.T) (Options, func(text string) *node.Config) {
	o := Options{
		Root: t.TempDir(), Credentials: t.TempDir(), Server: server.Products[0], Now: time.Now,
		Baked: render.Baked{APIPort: 8200, ClusterPort: 8201}, Log: slog.New(slog.DiscardHandler),
	}
	return o, func(text string) *node.Config {
		config, err := node.Parse("node.hcl", []byte(`cluster { name = "test" }
api_addr     = "https://10.0.0.1:8200"
cluster_addr = "https://10.0.0.1:8201"
firewall { cluster_peers = ["10.0.0.0/24"] }
`+text), node.Image{Server: "vault", ClusterPort: 8201})
		if err != nil {
			t.Fatal(err)
		}
		return config
	}
}

func TestZoneOfTheCloudIsTheDefaultOnlyForEnterpriseWithAServerBlock(t *testing.T) {
	const license, block = "license { key = \"credential:strongroom.license\" }\n", "server { ui = true }\n"
	written := func(zone string) string {
		return "server {\nstorage \"raft\" { autopilot_redundancy_zone = \"" + zone + "\" }\n}\n"
	}
	o, parse := nodeWith(t)
	for _, c := range []struct{ name, text, reported, want string }{
		{"the first boot without the metadata service", license + block, "", ""},
		{"a node.hcl of an earlier release", license, "eu-1a", ""},
		{"the community edition", block, "eu-1a", ""},
		{"switched off", license + written(""), "eu-1a", ""},
		{"a zone of the operator's", license + written("rack-2"), "eu-1a", "rack-2"},
		{"the default", license + block, "eu-1a", "eu-1a"},
		{"a later boot without the metadata service", license + block, "", "eu-1a"},
	} {
		config := parse(c.text)
		read := func(context.Context) (string, error) {
			if c.reported == "" {
				return "", errors.New("no response")
			}
			return c.reported, nil
		}
		r := &run{opts: o, config: config, zone: func() string { return cloudZone(t.Context(), o.Log, o.Root, read) }}
		if err := r.setZone(t.Context()); err != nil {
			t.Fatal(err)
		}
		_, after, _ := strings.Cut(string(render.ServerConfig(o.Server, *config, o.Baked)), "autopilot_redundancy_zone")
		_, after, _ = strings.Cut(after, `"`)
		if rendered, _, _ := strings.Cut(after, `"`); config.Zone != c.want || rendered != c.want {
			t.Errorf("%s: the agent gets %q and the server %q, want %q", c.name, config.Zone, rendered, c.want)
		}
	}
}

func TestNewNodeNeedsAClientCertificateIfTheAPIRequiresOne(t *testing.T) {
	o, parse := nodeWith(t)
	write := func(path string, content []byte) {
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, content, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	today := certtest.Today()
	cluster, clients, other := certtest.NewCA(t, today), certtest.NewCA(t, today), certtest.NewCA(t, today)
	write(filepath.Join(o.Root, "/etc/clients.pem"), clients.PEM)
	client := func(ca *certtest.CA) []byte { cert, _ := ca.Issue(today, "node.example"); return cert }
	serverOnly, _ := cluster.IssueFor([]x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}, today, "node.example")
	choose := func(own, second []byte) (byClientCA bool, err error) {
		config := parse(`join { srv = "_vault._tcp.example.net" }
server {
  listener "tcp" {
    tls_require_and_verify_client_cert = true
    tls_client_ca_file                 = "file:/etc/clients.pem"
  }
}`)
		r := &run{opts: o, config: config}
		r.in.material = reference.Material{Cert: own, ClientCert: second, CA: cluster.PEM}
		err = r.chooseMembersCA(t.Context())
		return config.Access.ByClientCA, err
	}
	for _, c := range []struct {
		name                string
		own, second         []byte
		byClientCA, refused bool
	}{
		{"its own has clientAuth", client(cluster), nil, false, false},
		{"a second of the cluster's CA", serverOnly, client(cluster), false, false},
		{"a second of the clients' CA", serverOnly, client(clients), true, false},
		{"a second of another CA", serverOnly, client(other), false, true},
		{"none", serverOnly, nil, false, true},
	} {
		if got, err := choose(c.own, c.second); got != c.byClientCA || (err != nil) != c.refused {
			t.Errorf("%s: %t, %v", c.name, got, err)
		}
	}
	write(filepath.Join(o.Root, NodeIDPath), []byte("i-0123456789abcdef0-7f3a91c2\n"))
	if _, err := choose(serverOnly, nil); err != nil {
		t.Errorf("a member is stopped: %v", err)
	}
}
