//go:build linux

package unmanaged_test

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/unmanaged"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
	"github.com/strongroom/strongroom/internal/testkit/proctest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// oneProcess is this machine with a single process and no units, so that the checks see no server of another test.
type oneProcess struct {
	host.Host
	pid int
}

func (h oneProcess) Processes() ([]host.ProcessSummary, error) {
	all, err := h.Host.Processes()
	return slices.DeleteFunc(all, func(p host.ProcessSummary) bool { return p.PID != h.pid }), err
}

// isolatedVault is a real server in a network namespace of its own, with files in dir.
type isolatedVault struct {
	t       *testing.T
	program string
	dir     string
	process *proctest.Process
}

// startIsolatedVault starts a server with Raft and some listeners, in which DIR stands for its directory.
func startIsolatedVault(t *testing.T, listeners string) *isolatedVault {
	return startIsolated(t, servertest.Vault, listeners)
}

func startIsolated(t *testing.T, variable, listeners string) *isolatedVault {
	nstest.NeedRoot(t)
	v := &isolatedVault{t: t, program: servertest.Binary(t, variable), dir: t.TempDir()}
	v.issue(certtest.Validity{From: time.Now().Add(-time.Minute), Until: time.Now().Add(160 * time.Hour)})
	v.configure(listeners)
	server := servertest.CommandLine(v.program, v.dir+"/vault.hcl")
	argv := append([]string{"sh", "-c", `ip link set lo up && exec "$@"`, "sh"}, server...)
	v.process = servertest.Launch(t, nstest.Command(t.Context(), nstest.Net, argv...))
	v.process.AwaitOutput(t, "server started")
	return v
}

func (v *isolatedVault) write(name, content string) {
	if err := os.WriteFile(filepath.Join(v.dir, name), []byte(strings.ReplaceAll(content, "DIR", v.dir)), 0o600); err != nil {
		v.t.Fatal(err)
	}
}

func (v *isolatedVault) issue(valid certtest.Validity) {
	certificate, key := certtest.NewCA(v.t, valid).Issue(valid, "vault.example", "127.0.0.1")
	for name, content := range map[string][]byte{"tls.crt": certificate, "tls.key": key} {
		if err := os.WriteFile(filepath.Join(v.dir, name), content, 0o600); err != nil {
			v.t.Fatal(err)
		}
	}
}

func (v *isolatedVault) configure(listeners string) {
	v.write("vault.hcl", `disable_mlock = true
ui = true
api_addr = "https://127.0.0.1:8200"
cluster_addr = "https://127.0.0.1:8201"
storage "raft" {
  path = "DIR"
  performance_multiplier = 1
}
`+listeners)
}

// run runs the server's client in the server's network namespace.
func (v *isolatedVault) run(token string, arguments ...string) (string, error) {
	client := nstest.NetworkOf(v.process.Pid).Command(append([]string{v.program}, arguments...)...)
	client.Env = []string{"HOME=" + v.dir, "VAULT_ADDR=https://127.0.0.1:8200", "VAULT_SKIP_VERIFY=1", "VAULT_TOKEN=" + token}
	out, err := client.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%w: %s", err, out)
	}
	return string(out), err
}

func (v *isolatedVault) output(token string, arguments ...string) string {
	v.t.Helper()
	out, err := v.run(token, arguments...)
	if err != nil {
		v.t.Fatal(err)
	}
	return out
}

// unseal initializes the server and returns its root token.
func (v *isolatedVault) unseal() string {
	out := v.output("", "operator", "init", "-key-shares=1", "-key-threshold=1")
	after := func(label string) string {
		_, rest, _ := strings.Cut(out, label)
		return strings.Fields(rest)[0]
	}
	v.output("", "operator", "unseal", after("Unseal Key 1:"))
	root := after("Initial Root Token:")
	eventually.Succeeds(v.t, "the server is active", time.Minute, func() error {
		_, err := v.run(root, "secrets", "list")
		return err
	})
	return root
}

// expect runs a check, with a token if one is given, and returns what it says.
func (v *isolatedVault) expect(check, secret string, want control.Outcome, finds string) string {
	v.t.Helper()
	open := func(api *host.API) host.Host {
		live, err := host.Live(host.LiveOptions{API: api})
		if err != nil {
			v.t.Fatal(err)
		}
		v.t.Cleanup(func() { live.Close() })
		return oneProcess{live, v.process.Pid}
	}
	h := open(nil)
	if secret != "" {
		found := unmanaged.Find(v.t.Context(), h)
		if len(found.Servers) == 0 {
			v.t.Fatal(cmp.Or(found.Err, errors.New("no server")))
		}
		api, err := found.Servers[0].Access(h, token(secret))
		if err != nil {
			v.t.Fatal(err)
		}
		h = open(api)
	}
	found := verify(v.t, controls(v.t)[check], h)
	if got := control.Worst(found); got != want || !strings.Contains(text(found), finds) {
		v.t.Errorf("%s is %s, want %s with %q:\n%s", check, got, want, finds, text(found))
	}
	return text(found)
}

func tlsListener(address, settings string) string {
	return fmt.Sprintf("listener \"tcp\" {\n  address = %q\n  tls_cert_file = \"DIR/tls.crt\"\n  tls_key_file = \"DIR/tls.key\"\n  %s\n}\n",
		address, settings)
}

func TestUnlikeListenersOfARealServer(t *testing.T) {
	t.Parallel()
	sound := tlsListener("0.0.0.0:8200", "") + tlsListener("127.0.0.1:8300", "tls_require_and_verify_client_cert = true")
	v := startIsolatedVault(t, sound+
		tlsListener(`{{ GetAllInterfaces | include "type" "ipv4" | attr "address" }}:8400`, "tls_disable = true")+
		tlsListener("127.0.0.1:8500", `tls_min_version = "tls10"`)+
		tlsListener("127.0.0.1:8600", "proxy_protocol_behavior = \"deny_unauthorized\"\nproxy_protocol_authorized_addrs = \"127.0.0.9\""))

	said := v.expect("tls-plaintext-refused", "", control.Fail, "fail 127.0.0.1:8400, request without TLS")
	for _, part := range []string{"pass 0.0.0.0:8200", "pass 127.0.0.1:8300", "~tls_disable = false~1", "unknown TLS handshake with 127.0.0.1:8600"} {
		if !strings.Contains(said, part) {
			t.Errorf("tls-plaintext-refused does not say %q:\n%s", part, said)
		}
	}
	v.expect("tls-versions-new", "", control.Fail, "fail 127.0.0.1:8500, TLS 1.0, 1.1 and weak cipher suites: got TLS 1.0, TLS 1.1")
	v.expect("tls-headers-strict", "", control.Fail, "pass 127.0.0.1:8300, Strict-Transport-Security: got the server's default")

	v.configure(sound)
	v.expect("tls-plaintext-refused", "", control.Fail, "a reload does not close a listener")
}

func TestListenerForProxiesSurvivesTheChecks(t *testing.T) {
	t.Parallel()
	const only = "proxy_protocol_behavior = \"deny_unauthorized\"\nproxy_protocol_authorized_addrs = "
	v := startIsolated(t, servertest.Variable(), tlsListener("0.0.0.0:8200", only+`"192.0.2.9"`)+
		tlsListener("127.0.0.1:8300", only+`["192.0.2.9", "127.0.0.0/8"]`)+
		tlsListener("127.0.0.1:8400", only+`"192.0.2.9, 127.0.0.1"`))
	for _, finding := range []string{"pass 127.0.0.1:8300", "pass 127.0.0.1:8400", "0.0.0.0:8200", "does not connect"} {
		v.expect("tls-plaintext-refused", "", control.Unknown, finding)
	}
}

func TestAuditAndLockoutOfARealServer(t *testing.T) {
	t.Parallel()
	v := startIsolatedVault(t, tlsListener("127.0.0.1:8300", "tls_require_and_verify_client_cert = true")+tlsListener("0.0.0.0:8200", ""))
	root := v.unseal()
	for _, check := range []string{"tls-plaintext-refused", "tls-versions-new", "tls-certificate-valid", "tls-headers-strict"} { // with the cluster's ports open
		v.expect(check, "", control.Pass, "")
	}

	const audit = "api-audit-devices-two"
	v.output(root, "audit", "enable", "-path=a", "file", "path="+v.dir+"/a.log")
	v.output(root, "audit", "enable", "-path=b", "file", "file_path=discard")
	v.expect(audit, root, control.Fail, "b/ discards its records")
	v.output(root, "audit", "enable", "-path=c", "file", "file_path="+v.dir+"/c.log")
	v.expect(audit, root, control.Pass, "")
	if err := os.Remove(v.dir + "/c.log"); err != nil {
		t.Fatal(err)
	}
	v.expect(audit, root, control.Fail, "c.log (deleted)")

	v.output(root, "auth", "enable", "userpass")
	v.expect("api-user-lockout-effective", "", control.Pending, "needs a token")
	v.expect("api-user-lockout-effective", root, control.Pass, "")
	v.output(root, "auth", "tune", "-user-lockout-counter-reset-duration=1s", "userpass")
	v.expect("api-user-lockout-effective", root, control.Fail, "got 1 s")
}
