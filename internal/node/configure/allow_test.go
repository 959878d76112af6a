package configure_test

import (
	"encoding/hex"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/firewall"
	"github.com/strongroom/strongroom/internal/node/firewall/firewalltest"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

// dropping is a ruleset that allows only the egress sets, on the loopback interface too.
const dropping = `
chain output {
  type filter hook output priority filter
  policy drop
  ct state established,related accept
  ip daddr @egress4 accept
}
`

// A whole run behind the kernel's firewall: the server of node.hcl can be reached during the request, and neither before nor afterwards.
func TestRunFetchesThroughTheFirewall(t *testing.T) {
	nft, err := exec.LookPath("nft")
	if err != nil {
		t.Skip("SKIPPED: nft is not installed (apt-get install nftables)")
	}
	if !nstest.Inside(t) {
		return
	}
	load := exec.Command(nft, "-f", "-")
	load.Stdin = strings.NewReader("table inet strongroom {\n" + firewalltest.Declarations() + dropping + "}\n")
	if out, err := load.CombinedOutput(); err != nil {
		t.Fatalf("nft: %v\n%s", err, out)
	}
	reachable := func(address string) bool {
		conn, err := net.DialTimeout("tcp", address, time.Second)
		if err == nil {
			conn.Close()
		}
		return err == nil
	}

	for name, trusted := range map[string]bool{"trusted": true, "not trusted": false} {
		t.Run(name, func(t *testing.T) {
			creds := nodetest.Credentials(certtest.NewCA(t, certtest.Today()), config, "node.example")
			creds.Config = nil
			o, _, _ := machine(t, creds)
			o.Firewall = firewall.Nftables{}
			for _, dir := range []string{"run/systemd/netif/leases", "usr/lib/strongroom"} {
				if err := os.MkdirAll(filepath.Join(o.Root, dir), 0o755); err != nil {
					t.Fatal(err)
				}
			}
			server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, config) }))
			defer server.Close()
			ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
			if !trusted {
				ca = certtest.NewCA(t, certtest.Today()).PEM
			}
			put(t, o.Root, reference.ConfigServerCAPath, string(ca))
			put(t, o.Root, "run/systemd/netif/leases/2", "OPTION_224="+hex.EncodeToString([]byte(server.URL))+"\n")

			address := server.Listener.Addr().String()
			if reachable(address) {
				t.Fatal("the firewall allows the server before the request")
			}
			_, err := configure.Run(t.Context(), o)
			if trusted && err != nil || !trusted && (err == nil || !strings.Contains(err.Error(), "untrusted server certificate")) {
				t.Errorf("got error %v", err)
			}
			if reachable(address) {
				t.Error("the firewall allows the server after the request")
			}
			firewalltest.Expect(t, nft, "egress4")
			if trusted {
				firewalltest.Expect(t, nft, "monitoring4", "192.0.2.7")
			}
		})
	}
}
