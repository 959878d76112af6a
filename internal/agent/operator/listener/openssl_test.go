package listener_test

import (
	"crypto/tls"
	"os"
	"os/exec"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestCertificateFromTheManualsOpenSSLCommandsIsAccepted(t *testing.T) {
	commands := docstest.Code(t, "../../../../docs/standalone/cluster.md", "operator-ca.key")
	site, n, _ := counting(t)
	t.Chdir(t.TempDir())
	for name, content := range map[string][]byte{"operator-ca.crt": site.Operators.Certificate, "operator-ca.key": site.Operators.Key} {
		if err := os.WriteFile(name, content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if out, err := exec.Command("sh", "-ec", commands).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	hello, err := rawClient(t, n, new(must.Get(tls.LoadX509KeyPair("alice.crt", "alice.key")))).hello()
	if err != nil || hello.Client.Name != "alice" || hello.Client.Role != operator.Admin {
		t.Errorf("got %+v, %v", hello.Client, err)
	}
}
