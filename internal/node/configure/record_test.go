//go:build record

package configure_test

import (
	"flag"
	"log/slog"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

var record = flag.String("record", "", "directory for the files that TestRecordData writes")

// recorded has the blocks that the agent reads from node.json. It names no address that the server itself would connect to.
const recorded = `
cluster {
  name = "test"
}
api_addr     = "https://node.example:8200"
cluster_addr = "https://{{ GetPrivateIP }}:8201"
firewall {
  cluster_peers = ["10.1.2.0/24"]
  egress        = ["10.3.0.0/16"]
}
join {
  leader {
    address     = "https://10.1.2.7:8200"
    server_name = "vault-2.example.net"
    ca          = "credential:strongroom.tls.ca"
  }
  auto_join   = "provider=aws tag_key=strongroom tag_value=test"
  srv         = "_vault._tcp.example.net"
  server_name = "vault.example.net"
}
auth "cert" {}
snapshot {
  recipients = ["RECIPIENT"]
  every      = "6h"
  sink "file" {}
}
bootstrap {
  here      = true
  threshold = "1"
  nodes     = ["*.nodes.example.net"]
  share "alice" {
    age = "RECIPIENT"
    sink "file" { path = "/var/lib/hostcheck/bootstrap/alice.json" }
  }
  login "alice" {
    policy = "admin"
    names  = ["alice.people.example.net"]
  }
  login "glass" {
    policy = "break-glass"
    names  = ["*.glass.example.net"]
  }
  provisioner {
    age = "RECIPIENT"
    sink "file" { path = "/var/lib/hostcheck/bootstrap/provisioner.json" }
  }
}
retire "aws" {
  group = "vault-test"
  hook  = "strongroom"
}
`

// TestRecordData configures a node, and stores what it and its Vault have written: internal/conventions/surface/testdata/data/README.md.
func TestRecordData(t *testing.T) {
	binary := os.Getenv(servertest.Vault)
	if *record == "" || binary == "" {
		t.Fatal("set VAULT_BINARY, and -record DIRECTORY after -args")
	}
	identity, err := agekey.Generate()
	if err != nil {
		t.Fatal(err)
	}
	recipient := identity.Recipient().String()
	ca := certtest.NewCA(t, certtest.Today())
	o, _, _ := machine(t, nodetest.Credentials(ca, strings.ReplaceAll(recorded, "RECIPIENT", recipient), "node.example", "127.0.0.1"))
	id, err := configure.Run(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	path, address := local(t, o.Root, vault, read(t, o.Root, vault.Config))
	process := servertest.Run(t, binary, path)
	c := servertest.NewClient(address, ca.PEM)
	c.AwaitHealth(t, http.StatusNotImplemented)
	key := c.Activate(t)
	c.Call(t, http.MethodPost, "sys/mounts/kv", map[string]any{"type": "kv"}, nil)
	c.Call(t, http.MethodPost, "kv/canary", map[string]any{"sings": "yes"}, nil)
	taker := snapshot.Taker{Options: snapshot.Options{
		Source:     cluster.NewSource(address, "node.example", string(ca.PEM), nil, cluster.NewSession(reference.NewSecret([]byte(c.Token)), nil, nil)),
		Sinks:      []snapshot.Sink{snapshot.File{Directory: filepath.Join(*record, "snapshots")}},
		Recipients: id.Snapshot.Recipients, Every: id.Snapshot.Every, Retention: snapshot.Retention{For: time.Hour, Least: 1},
		ClusterName: id.ClusterName, NodeID: id.NodeID, Server: vault.ID, Now: time.Now, Log: slog.Default(),
	}}
	if _, err := taker.Run(t.Context(), true); err != nil {
		t.Fatal(err)
	}
	process.Stop(os.Interrupt)
	if out, err := exec.Command("tar", "-czf", filepath.Join(*record, "raft.tar.gz"), "-C", filepath.Join(o.Root, "data"), ".").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for name, content := range map[string]string{
		"node-id": read(t, o.Root, configure.NodeIDPath), "node.json": read(t, o.Root, node.IdentityPath), "vault.hcl": read(t, o.Root, vault.Config),
		"age-identity.txt": identity.String() + "\n", "unseal-key": key + "\n", "root-token": c.Token + "\n",
	} {
		put(t, *record, name, content)
	}
}
