package snapshot

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/proxy"
	"github.com/strongroom/strongroom/internal/cloud/objectstore"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/firewall"
	"github.com/strongroom/strongroom/internal/node/outbound/outboundtest"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const behindAProxy = `
cluster { name = "test" }
api_addr = "https://192.0.2.1:8200"
cluster_addr = "https://192.0.2.1:8201"
proxy { url = "http://192.0.2.2:3128" }
firewall {}
snapshot {
  recipients = ["age1mzl23z83037m3mv3l7uvjnwjzc37j53yenl833232ax458x0vvpsqqp3gr"]
  sink "s3" {
    bucket     = "backup"
    region     = "eu-central-1"
    endpoint   = "https://example.com"
    access_key = "credential:strongroom.snapshot.access"
    secret_key = "credential:strongroom.snapshot.secret"
  }
}
`

func TestABackupReachesS3WhenAProxyIsTheOnlyWayOut(t *testing.T) {
	n := outboundtest.Enter(t)
	if n == nil {
		return
	}
	dir := t.TempDir()
	write := func(name, content string) {
		must.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
	write("strongroom.snapshot.access", "AKID")
	write("strongroom.snapshot.secret", "secret")
	write("tinyproxy.conf", "Port 3128\nListen 192.0.2.2\nTimeout 60\nConnectPort 443\nBasicAuth vault opensesame\n")
	n.Replace("/etc/hosts", "198.18.0.3 example.com\n") // the name in the certificate of the store
	store, tinyproxy := newBucket(t), exec.Command("tinyproxy", "-d", "-c", filepath.Join(dir, "tinyproxy.conf"))
	var listener net.Listener
	var err error
	n.Outside(func() {
		if listener, err = tls.Listen("tcp", ":443", store.TLS); err == nil {
			err = tinyproxy.Start()
		}
	})
	must.NoError(t, err)
	defer tinyproxy.Process.Kill()
	go http.Serve(listener, store.Config.Handler)

	config, err := node.Parse("node.hcl", []byte(behindAProxy), node.ImageOf("vault", nil))
	must.NoError(t, err)
	must.NoError(t, firewall.Nftables{}.Replace(firewall.OutboundSets(config.EgressRules(""), false)))
	eventually.Succeeds(t, "the proxy listens", time.Minute, func() error {
		_, err := net.DialTimeout("tcp", "192.0.2.2:3128", time.Second)
		return err
	})
	if _, err := net.DialTimeout("tcp", "198.18.0.3:443", 300*time.Millisecond); err == nil {
		t.Fatal("the node reaches the store directly")
	}
	proxy.Path = filepath.Join(dir, "proxy.json")
	open := func(password string) objectstore.Bucket {
		settings := config.ProxySettings(nil)
		settings.URL = "http://vault:" + password + "@192.0.2.2:3128"
		content, err := json.Marshal(settings)
		must.NoError(t, err)
		write("proxy.json", string(content))
		references := reference.Reader{Credentials: dir, RootCAs: x509.NewCertPool()}
		references.RootCAs.AddCert(store.Certificate())
		sink, err := OpenSink(config.Snapshot.Sinks[0], references, nil)
		must.NoError(t, err)
		return sink.(objectstore.Bucket)
	}
	testBackup(t, open("opensesame"), testPart)

	open("mistyped")
	_, err = storeClient(node.SnapshotSink{}, reference.Reader{}, onNode).Get("https://example.com/")
	if err == nil || !strings.Contains(hints.Render(err), "proxy.credentials") || strings.Contains(hints.Render(err), "mistyped") {
		t.Errorf("with a wrong password: %v", err)
	}
}
