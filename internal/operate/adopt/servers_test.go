package adopt

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/testsuite"
	"github.com/strongroom/strongroom/internal/vault"
)

const patience = 2 * time.Minute

// site is a directory with a CA and a certificate for real servers on the loopback interface, and their keys.
type site struct {
	t                *testing.T
	isOpenBao        bool
	program, dir     string
	transport        *http.Transport
	unsealKey, token string
}

func newSite(t *testing.T, variable string) *site {
	s := &site{t: t, program: servertest.Binary(t, variable), dir: t.TempDir(), isOpenBao: variable == servertest.OpenBao}
	ca := certtest.NewCA(t, certtest.Today())
	cert, key := ca.Issue(certtest.Today(), "127.0.0.1", "127.0.0.2", memberHosts[0], memberHosts[1])
	s.write("tls/tls.crt", string(cert))
	s.write("tls/tls.key", string(key))
	s.write("ca.pem", string(ca.PEM))
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(ca.PEM)
	s.transport = &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool}, DisableKeepAlives: true}
	return s
}

func (s *site) write(name, content string) string { return writeFile(s.t, s.dir, name, content) }

func writeFile(t testing.TB, dir, name, content string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o755); err != nil {
		t.Fatal(err)
	}
	return path
}

func (s *site) client(address string) *vault.Client {
	return vault.Over(s.transport, address, patience)
}

// start runs a program until the test ends, or until the returned function is called.
func (s *site) start(args ...string) (stop func()) {
	command := exec.Command(args[0], args[1:]...)
	command.Dir = s.dir
	process := servertest.Launch(s.t, command)
	return func() { process.Stop(os.Interrupt) }
}

// unseal waits for a server, initialises it if it is the first, and waits until it serves requests.
func (s *site) unseal(address string) {
	s.t.Helper()
	client, ctx := s.client(address), s.t.Context()
	eventually.Succeeds(s.t, "the server starts", patience, func() error { _, err := client.SealStatus(ctx); return err })
	if s.token == "" {
		first := servertest.NewClient(address, must.Get(os.ReadFile(filepath.Join(s.dir, "ca.pem"))))
		s.unsealKey = first.Initialize(s.t)
		s.token = first.Token
	}
	eventually.Succeeds(s.t, "the server accepts the key", patience, func() error {
		return client.Write(ctx, "sys/unseal", nil, map[string]string{"key": s.unsealKey}, nil)
	})
	eventually.Succeeds(s.t, "the server serves requests", patience, func() error {
		return client.Read(ctx, "sys/mounts", []byte(s.token), nil)
	})
}

func (s *site) post(address, path string, body, out any) {
	s.t.Helper()
	if err := s.client(address).Write(s.t.Context(), path, []byte(s.token), body, out); err != nil {
		s.t.Fatal(err)
	}
}

// tokenWith returns a new token that has one policy.
func (s *site) tokenWith(address, policy string) string {
	var created struct {
		Auth struct {
			Token string `json:"client_token"`
		}
	}
	s.post(address, "auth/token/create", map[string]any{"policies": []string{policy}, "no_default_policy": true}, &created)
	return created.Auth.Token
}

// serversAtHand returns the variables of the servers to test with. The slow suite requires all of them.
func serversAtHand() []string {
	if testsuite.Slow || os.Getenv(servertest.OpenBao) != "" {
		return []string{servertest.Vault, servertest.OpenBao}
	}
	return []string{servertest.Vault}
}

// shell runs a script in which vault is the site's program, and runuser keeps the test's account.
func (s *site) shell(address, script string) string {
	s.t.Helper()
	prelude := fmt.Sprintf("vault() { %s \"$@\"; }; runuser() { shift 3; \"$@\"; }\n", hints.Quote(s.program))
	sh := exec.CommandContext(s.t.Context(), "sh", "-ec", prelude+script)
	sh.Env = []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + s.dir, "VAULT_ADDR=" + address, "VAULT_TOKEN=" + s.token,
		"VAULT_CACERT=" + filepath.Join(s.dir, "ca.pem"),
	}
	out, err := sh.CombinedOutput()
	if err != nil {
		s.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}

// plan adopts the cluster at an address.
func (s *site) plan(address, token string, in Input) *Plan {
	s.t.Helper()
	var err error
	in.Cluster, err = ReadCluster(s.t.Context(), Connection{Address: address, Token: []byte(token), Transport: readOnly{s}})
	if err != nil {
		s.t.Fatal(err)
	}
	return mustPlan(s.t, in)
}

// readOnly fails the test if a request could change something.
type readOnly struct{ *site }

func (r readOnly) RoundTrip(request *http.Request) (*http.Response, error) {
	if request.Method != http.MethodGet || strings.Contains(request.URL.Path, "creds") {
		r.t.Errorf("adopt sent %s %s", request.Method, request.URL.Path)
	}
	return r.transport.RoundTrip(request)
}

const movePage = "docs/existing/move.md"

// readersPolicy returns the policy that the manual gives to adopt.
func readersPolicy(t *testing.T) string { return docstest.Follow(t, movePage).File("sanitized") }
