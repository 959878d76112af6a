package world

import (
	"bytes"
	"crypto/ed25519"
	"crypto/tls"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// dm-verity does not help against whoever can bake such images.
func TestServerOfATamperedImageStaysDown(t *testing.T) {
	programs := Build(t, "hostcheck")
	if !Enter(t) {
		return
	}
	w := New(t)
	ca := certtest.NewCA(t, certtest.Today())
	weakened := newNode(w, programs, ca, "11")
	weakened.image.Add(units+servertest.Product().Unit+".d/weak.conf", []byte("[Service]\nProtectSystem=no\n"), 0o644)
	masked := newNode(w, programs, ca, "12")
	masked.image.add(overlay.Symlink("/etc/systemd/system/hostcheck-gate.service", "/dev/null"))
	forged := newNode(w, programs, ca, "13")
	fingerprint := forgeBaseline(forged.image)
	nodes := map[string]*Node{"11": weakened, "12": masked, "13": forged}
	for _, n := range nodes {
		n.Start()
	}

	awaitConsole(weakened, "vault-filesystem-confined")
	awaitConsole(forged, baseline.ErrForged.Error()+": "+baseline.SignaturePath+" is not valid for the key "+fingerprint)
	awaitConsole(forged, "replace the node")
	agent := http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: certificates.Pool(ca.PEM)}}}
	eventually.Succeeds(t, "the agent beside a masked gate answers", Patience, func() error {
		response, err := agent.Get("https://" + Subnet + "12:9810/livez")
		if err != nil {
			return err
		}
		if response.StatusCode == http.StatusOK {
			t.Error("/livez says that the masked gate is open")
		}
		return response.Body.Close()
	})

	time.Sleep(15 * time.Second) // The agent judges a closed gate again, and must not start the server later either.
	for host, n := range nodes {
		if log := n.Journal("--quiet", "_SYSTEMD_UNIT="+servertest.Product().Unit); log != "" {
			t.Errorf("the server of %s has run:\n%s", n.name, log)
		}
		n.Run("true") // The machine itself must still run.
		for _, port := range []string{":8200", ":8201"} {
			if conn, err := net.DialTimeout("tcp", Subnet+host+port, time.Second); err == nil {
				conn.Close()
				t.Errorf("%s%s is open", n.name, port)
			}
		}
	}
}

// forgeBaseline weakens a control after the baseline was signed, and returns the fingerprint of the key.
func forgeBaseline(i *Image) string {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	must.Do(baseline.Sign(i.overlay, key))
	for _, f := range i.overlay.Fragments() {
		if f.Path == baseline.Path {
			i.Add(f.Path, bytes.Replace(f.Content, []byte(`"severity": "must"`), []byte(`"severity": "should"`), 1), f.Mode)
		}
	}
	return must.Get(signature.Fingerprint(key.Public()))
}

func awaitConsole(n *Node, text string) {
	eventually.True(n.w.t, n.name+" shows "+text, Patience, func() bool { return strings.Contains(n.console.String(), text) })
}
