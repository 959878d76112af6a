package configure_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// sealed is a seal that a server of this machine can have.
type sealed struct {
	kind        string
	block       string            // of node.hcl
	credentials map[string]string // that it refers to
	replace     []string          // in the server's configuration: what is elsewhere on this machine
	environment []string          // of the server
	plugin      string            // the seal's program; empty: the server has it built in
}

// A server whose configuration and seal files configure has written unseals itself after a restart: with a key in
// another server, in a key service, or in a file.
func TestServerUnsealsByItself(t *testing.T) {
	for _, c := range []struct {
		product server.Product
		kind    string
		begin   func(t *testing.T, binary string) sealed
	}{
		{vault, "transit", beginTransit}, {vault, "awskms", beginAWS},
		{openbao, "transit", beginTransit}, {openbao, "static", beginStatic},
	} {
		t.Run(c.kind+" on "+c.product.ID, func(t *testing.T) {
			binary := servertest.Binary(t, servertest.Products[c.product.ID])
			unsealsByItself(t, c.product, binary, c.begin(t, binary))
		})
	}
}

func beginTransit(t *testing.T, binary string) sealed {
	keeper := servertest.Dev(t, binary, servertest.DevOptions{TLSDirectory: t.TempDir()})
	return sealed{
		kind: "transit",
		block: `
seal "transit" {
  address  = "https://transit.example:8200"
  key_name = "unseal"
  token    = "credential:strongroom.seal.token"
  ca       = "credential:strongroom.seal.ca"
}
`,
		// As a shell writes it: with the end of the line, which must not reach the server.
		credentials: map[string]string{"strongroom.seal.token": transitToken(t, keeper) + "\n", "strongroom.seal.ca": string(keeper.CA)},
		replace:     []string{"https://transit.example:8200", keeper.URL},
	}
}

func beginStatic(*testing.T, string) sealed {
	return sealed{
		kind:  "static",
		block: "\n" + seals["static"].block + "\n",
		credentials: map[string]string{
			"strongroom.seal.key": "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=\n", "strongroom.seal.previous": strings.Repeat("ab", 32) + "\n",
		},
	}
}

func unsealsByItself(t *testing.T, product server.Product, binary string, seal sealed) {
	ca := certtest.NewCA(t, certtest.Today())
	o, _, _ := machine(t, nodetest.Credentials(ca, config+seal.block, "node.example", "127.0.0.1"))
	o.Server = product
	for name, value := range seal.credentials {
		put(t, o.Credentials, name, value)
	}
	if seal.plugin != "" {
		const directory = "/usr/libexec/openbao"
		program, err := os.ReadFile(seal.plugin)
		if err == nil {
			err = os.CopyFS(filepath.Join(o.Root, directory), fstest.MapFS{seal.kind: {Data: program, Mode: 0o755}})
		}
		if err != nil {
			t.Fatal(err)
		}
		seal.replace = append(seal.replace, directory, filepath.Join(o.Root, directory))
	}
	if _, err := configure.Run(t.Context(), o); err != nil {
		t.Fatal(err)
	}
	written := read(t, o.Root, product.Config)
	for name, value := range seal.credentials {
		if strings.Contains(written, strings.TrimSpace(value)) {
			t.Errorf("%s is in the server's configuration", name)
		}
	}
	path, address := local(t, o.Root, product, written, seal.replace...)

	node := servertest.NewClient(address, ca.PEM)
	first := servertest.Run(t, binary, path, seal.environment...)
	node.AwaitHealth(t, http.StatusNotImplemented)
	node.Initialize(t)
	node.AwaitHealth(t, http.StatusOK)
	first.Stop(os.Interrupt)

	servertest.Run(t, binary, path, seal.environment...)
	node.AwaitHealth(t, http.StatusOK) // unsealed by itself
	var status struct {
		Type   string `json:"type"`
		Sealed bool   `json:"sealed"`
	}
	node.Call(t, http.MethodGet, "sys/seal-status", nil, &status)
	if status.Type != seal.kind || status.Sealed {
		t.Errorf("seal status %+v", status)
	}
}

// local writes a server's configuration for this machine: its directories are below root, and it listens on free ports of loopback.
func local(t *testing.T, root string, product server.Product, config string, replace ...string) (path, address string) {
	t.Helper()
	data, audit := filepath.Join(root, "data"), filepath.Join(root, "audit")
	for _, dir := range []string{data, audit} {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	api := porttest.Reserve(t)
	cluster := porttest.Reserve(t)
	address = fmt.Sprintf("https://127.0.0.1:%d", api)
	put(t, root, "server.hcl", strings.NewReplacer(append([]string{
		product.Run, filepath.Join(root, product.Run), `"` + product.Data + `"`, `"` + data + `"`, product.Audit, audit,
		`"[::]:8200"`, fmt.Sprintf(`"127.0.0.1:%d"`, api), `"[::]:8201"`, fmt.Sprintf(`"127.0.0.1:%d"`, cluster),
		"https://10.0.2.15:8201", fmt.Sprintf("https://127.0.0.1:%d", cluster), "https://node.example:8200", address,
	}, replace...)...).Replace(withoutSyslog(config)))
	return filepath.Join(root, "server.hcl"), address
}

// withoutSyslog leaves out the audit device for which this machine need have no socket.
func withoutSyslog(config string) string {
	before, _, _ := strings.Cut(config, `audit "syslog"`)
	return before
}

// The servers read the configuration of each seal. They would read one with an option that they do not know as well, and no
// cloud can be asked here: that the options are right is seen for those seals only with which a server unseals itself.
func TestServerParsesEachSeal(t *testing.T) {
	for name, seal := range seals {
		for _, product := range server.Products {
			if name == "static" {
				continue // OpenBao unseals itself with every option of it
			}
			t.Run(name+" on "+product.ID, func(t *testing.T) {
				binary := servertest.Binary(t, servertest.Products[product.ID])
				c := parsed(t, product, seal.block)
				dir := t.TempDir()
				for _, f := range c.Seal.Files {
					put(t, dir, f.Option, "x")
				}
				src := strings.ReplaceAll(string(render.ServerConfig(product, node.Config{Identity: audited, Seal: c.Seal}, baked)), product.Run+"/seal", dir)
				put(t, dir, "server.hcl", src)
				ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
				defer cancel()
				out, _ := exec.CommandContext(ctx, binary, "operator", "diagnose", "-format=json", "-skip=storage", "-skip=listener", "-skip=autounseal", "-config="+filepath.Join(dir, "server.hcl")).Output()
				var tree diagnosed
				if err := json.Unmarshal(out, &tree); err != nil {
					t.Fatalf("operator diagnose: %v:\n%s", err, out)
				}
				if status := tree.status("Parse Configuration"); status != "ok" {
					t.Errorf("diagnose: Parse Configuration is %q\n%s", status, out)
				}
			})
		}
	}
}

// transitToken makes the key, and a token that may use it and nothing else.
func transitToken(t *testing.T, k *servertest.Server) string {
	t.Helper()
	k.TransitKey(t, "unseal")
	k.Call(t, http.MethodPut, "sys/policies/acl/unseal", map[string]any{"policy": `
path "transit/encrypt/unseal" { capabilities = ["update"] }
path "transit/decrypt/unseal" { capabilities = ["update"] }`}, nil)
	var made struct {
		Auth struct {
			Token string `json:"client_token"`
		} `json:"auth"`
	}
	k.Call(t, http.MethodPost, "auth/token/create-orphan", map[string]any{"policies": []string{"unseal"}, "period": "1h"}, &made)
	return made.Auth.Token
}
