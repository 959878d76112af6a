package configure_test

import (
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// A node stays who it is when it starts from the image of a later release.
func TestOldNodeID(t *testing.T) {
	o, _, _ := machine(t, nodetest.Credentials(certtest.NewCA(t, certtest.Today()), config, "node.example"))
	cloud.becomes(t, &o)
	if err := os.MkdirAll(filepath.Join(o.Root, "var/lib/hostcheck"), 0o755); err != nil {
		t.Fatal(err)
	}
	was := string(surface.Data(t, "node-id"))
	put(t, o.Root, "var/lib/hostcheck/node-id", was)
	put(t, o.Root, "var/lib/hostcheck/machine", string(surface.Data(t, "machine")))
	id, err := configure.Run(t.Context(), o)
	if err != nil || id.NodeID != strings.TrimSpace(was) {
		t.Errorf("the node is %+v, %v; it was %s", id, err, was)
	}
}

// Vault opens the data of an old node and returns its secret: with the vault.hcl of then, and with the one that configure writes at the next boot.
func TestOldRaft(t *testing.T) {
	binary := servertest.Binary(t, servertest.Vault)
	was := surface.Directory(t, "node")
	oldConfig := read(t, was, "vault.hcl")
	ca := certtest.NewCA(t, certtest.Today())
	for _, name := range []string{"old vault.hcl", "new vault.hcl"} {
		t.Run(name, func(t *testing.T) {
			o, _, _ := machine(t, nodetest.Credentials(ca, config, "node.example", "127.0.0.1"))
			if err := os.MkdirAll(filepath.Join(o.Root, "var/lib/hostcheck"), 0o755); err != nil {
				t.Fatal(err)
			}
			put(t, o.Root, configure.NodeIDPath, read(t, was, "node-id"))
			if _, err := configure.Run(t.Context(), o); err != nil {
				t.Fatal(err)
			}
			hcl := oldConfig
			if name == "new vault.hcl" {
				hcl = read(t, o.Root, vault.Config)
			}
			path, address := local(t, o.Root, vault, hcl)
			if out, err := exec.Command("tar", "-xzf", filepath.Join(was, "raft.tar.gz"), "-C", filepath.Join(o.Root, "data")).CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			servertest.Run(t, binary, path)
			c := servertest.NewClient(address, ca.PEM)
			c.Token = strings.TrimSpace(read(t, was, "root-token"))
			c.AwaitHealth(t, http.StatusServiceUnavailable) // sealed
			c.Call(t, http.MethodPut, "sys/unseal", map[string]any{"key": strings.TrimSpace(read(t, was, "unseal-key"))}, nil)
			c.AwaitHealth(t, http.StatusOK)
			var secret struct{ Data map[string]string }
			if c.Call(t, http.MethodGet, "kv/canary", nil, &secret); secret.Data["sings"] != "yes" {
				t.Errorf("the secret is %v", secret.Data)
			}
		})
	}
}
