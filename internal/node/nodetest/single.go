package nodetest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
	"github.com/strongroom/strongroom/internal/vault"
)

// Single is a real server on loopback, with Raft storage and a Shamir seal. It is a cluster of its own.
type Single struct {
	*vault.Client
	NodeID               string // of the next start
	Data                 string // its data directory
	CA                   []byte
	APIAddr, ClusterAddr string
	Token                []byte // the root token, after Initialize

	t       testing.TB
	dir     string
	key     string
	process *exec.Cmd
}

// NewSingle prepares the server of $VAULT_BINARY, and does not start it.
func NewSingle(t testing.TB) *Single {
	if os.Getenv("VAULT_BINARY") == "" {
		t.Skip("SKIPPED, NOTHING WAS PROVEN: VAULT_BINARY is not set; `make test` sets it")
	}
	ca := NewCA(t, Today())
	s := &Single{NodeID: "first", Data: t.TempDir(), CA: ca.PEM, t: t, dir: t.TempDir()}
	certificate, key := ca.Issue(Today(), "127.0.0.1")
	s.must(os.WriteFile(filepath.Join(s.dir, "tls.pem"), append(certificate, key...), 0o600))
	s.APIAddr = fmt.Sprint("https://127.0.0.1:", porttest.Reserve(t))
	s.ClusterAddr = fmt.Sprint("https://127.0.0.2:", porttest.Reserve(t))
	s.Client = vault.New(vault.Options{Address: s.APIAddr, CAs: certificates.Pool(ca.PEM), Timeout: time.Minute})
	t.Cleanup(func() { s.Stop(os.Kill) })
	return s
}

func (s *Single) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// Start starts the server unless it runs, and waits until it responds.
func (s *Single) Start() {
	if s.Running() {
		return
	}
	config := filepath.Join(s.dir, "server.hcl")
	s.must(os.WriteFile(config, fmt.Appendf(nil, `disable_mlock = true
api_addr = %[1]q
cluster_addr = %[2]q
storage "raft" { path = %[3]q, node_id = %[4]q, performance_multiplier = 1 }
listener "tcp" { address = %[5]q, cluster_address = %[6]q, tls_cert_file = %[7]q, tls_key_file = %[7]q }
`, s.APIAddr, s.ClusterAddr, s.Data, s.NodeID, s.APIAddr[len("https://"):], s.ClusterAddr[len("https://"):],
		filepath.Join(s.dir, "tls.pem")), 0o600))
	s.process = exec.Command(os.Getenv("VAULT_BINARY"), "server", "-config="+config)
	s.process.Env = []string{"HOME=" + s.dir}
	s.must(s.process.Start())
	Eventually(s.t, "the server responds", time.Minute, func() error {
		_, err := s.Health(s.t.Context())
		return err
	})
}

// Running reports whether the server was started and not stopped.
func (s *Single) Running() bool { return s.process != nil }

// Stop sends a signal to the server, and waits until it has ended.
func (s *Single) Stop(signal os.Signal) {
	if s.Running() {
		_ = s.process.Process.Signal(signal)
		_ = s.process.Wait()
		s.process = nil
	}
}

// Initialize starts, initialises and unseals the server, and creates the policy "proof".
func (s *Single) Initialize() {
	s.Start()
	var made struct {
		Keys []string `json:"keys"`
		Root string   `json:"root_token"`
	}
	s.must(s.Write(s.t.Context(), "sys/init", nil, map[string]int{"secret_shares": 1, "secret_threshold": 1}, &made))
	s.key, s.Token = made.Keys[0], []byte(made.Root)
	s.Unseal()
	s.must(s.Write(s.t.Context(), "sys/policies/acl/proof", s.Token, map[string]string{"policy": "# proof"}, nil))
}

// SubmitKey unseals the server.
func (s *Single) SubmitKey() {
	s.t.Helper()
	s.must(s.Write(s.t.Context(), "sys/unseal", nil, map[string]string{"key": s.key}, nil))
}

// Unseal unseals the server, and waits until it is active.
func (s *Single) Unseal() {
	s.t.Helper()
	s.SubmitKey()
	Eventually(s.t, "the server is active", time.Minute, func() error {
		return s.Read(s.t.Context(), "sys/policies/acl/default", s.Token, nil)
	})
}

// RequireProof unseals the server, and fails unless it has what [Single.Initialize] has written.
func (s *Single) RequireProof() {
	s.t.Helper()
	s.Unseal()
	s.must(s.Read(s.t.Context(), "sys/policies/acl/proof", s.Token, nil))
}
