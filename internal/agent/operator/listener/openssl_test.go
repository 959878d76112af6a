package listener_test

import (
	"crypto/tls"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestCertificateFromTheManualsOpenSSLCommandsIsAccepted(t *testing.T) {
	_, commands, _ := strings.Cut(string(must.Get(os.ReadFile("../../../../docs/guides/operator-access.md"))), "    openssl req")
	commands, _, _ = strings.Cut(commands, "    imagebuild")
	site, n, _ := counting(t)
	t.Chdir(t.TempDir())
	for name, content := range map[string][]byte{"operator-ca.crt": site.Operators.Certificate, "operator-ca.key": site.Operators.Key} {
		if err := os.WriteFile(name, content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if out, err := exec.Command("sh", "-ec", "openssl req"+commands).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	hello, err := rawClient(t, n, new(must.Get(tls.LoadX509KeyPair("alice.crt", "alice.key")))).hello()
	if err != nil || hello.Client.Name != "alice" || hello.Client.Role != operator.Admin {
		t.Errorf("got %+v, %v", hello.Client, err)
	}
}
