//go:build boot && slow

package boot

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
	"github.com/strongroom/strongroom/internal/testkit/vmcluster"
)

const proxyPort = 3128 // on network.Host

// sealBehindProxy starts a transit server that the segment reaches only through tinyproxy, which wants a password. It
// returns the blocks of node.hcl and their credentials. The firewall learns the proxy's address from its name.
func sealBehindProxy(t *testing.T, segment *network.Network, authority *imagelab.Authority) (string, []qemu.Credential) {
	t.Helper()
	dir := t.TempDir()
	server, err := imagelab.StartTransit(t.Context(), dir, os.Getenv("VAULT_BINARY"), authority)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Close() })
	token, err := server.Token(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	_, sealPort, _ := net.SplitHostPort(server.Address)
	port := porttest.Reserve(t)
	for name, content := range map[string]string{
		"hosts":          "127.0.0.1 host.lab\n",
		"tinyproxy.conf": fmt.Sprintf("Port %d\nListen 127.0.0.1\nConnectPort %s\nBasicAuth vault opensesame\n", port, sealPort),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	tinyproxy := nstest.Command(t.Context(), nstest.Mount, "sh", "-c",
		"mount --bind hosts /etc/hosts && exec tinyproxy -d -c tinyproxy.conf")
	tinyproxy.Dir = dir
	if err := qemu.StartChild(tinyproxy, func(error) {}); err != nil {
		t.Fatal(err)
	}
	if err := segment.Expose(proxyPort, fmt.Sprint("127.0.0.1:", port)); err != nil {
		t.Fatal(err)
	}
	blocks := strings.Replace(server.Block(), fmt.Sprint(":", imagelab.TransitPort), ":"+sealPort, 1) + fmt.Sprintf(`proxy {
  url         = "http://host.lab:%d"
  credentials = "credential:strongroom.proxy"
}
`, proxyPort)
	return blocks, []qemu.Credential{
		{Name: imagelab.SealToken, Value: token},
		{Name: imagelab.SealCA, Value: reference.NewSecret(authority.CA())},
		{Name: "strongroom.proxy", Value: reference.NewSecret([]byte("vault:opensesame\n"))},
	}
}

// requireUnsealsItself initialises the server, which only works if it reaches its seal.
func requireUnsealsItself(t *testing.T, n *imagelab.Node) {
	t.Helper()
	sys := vaultOf(t, n).Sys()
	if _, err := sys.InitWithContext(t.Context(), &vault.InitRequest{RecoveryShares: 1, RecoveryThreshold: 1}); err != nil {
		t.Fatal(err)
	}
	eventually.Succeeds(t, "the server unseals itself", installTimeout, func() error {
		status, err := sys.SealStatusWithContext(t.Context())
		if err == nil && (status.Sealed || status.Type != vmcluster.SealTransit) {
			err = fmt.Errorf("sealed: %t, by %s", status.Sealed, status.Type)
		}
		return err
	})
}
