package rehearse

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/apiclient"
	"github.com/strongroom/strongroom/internal/base/freeport"
	"github.com/strongroom/strongroom/internal/base/hints"
	products "github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/operate/isolation"
	"github.com/strongroom/strongroom/internal/vault/variables"
)

// server is a temporary server: a process that listens on loopback only, with storage that stop deletes.
type server struct {
	product     string // "vault" or "openbao"
	program     string
	environment []string
	limits      string                            // added to its listener
	more        string                            // added to its configuration
	isolation   *isolation.Options                // of its next launches; nil: none
	network     atomic.Pointer[isolation.Network] // of its last launch; nil: that of this computer
	client      *api.Client
	log         tail
	dir         string
	sockets     string // where its plugins listen; the path of a socket below dir could be too long
	temporary   TemporaryFolders
	cancel      context.CancelFunc
	ended       chan struct{} // closed when the process has ended
	crashed     chan struct{} // closed when it has ended by itself after it had begun to listen
	wasKilled   atomic.Bool   // by a signal from another process
}

// product detects Vault or OpenBao by the output of the version command: "Vault v1.21.1 (…)", "OpenBao v2.6.0 …".
func product(ctx context.Context, program string) (id string, err error) {
	cmd := exec.CommandContext(ctx, program, "version")
	cmd.Env = variables.WithoutVault(os.Environ())
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("cannot run %s: %w", program, err)
	}
	switch word, _, _ := strings.Cut(strings.TrimSpace(string(out)), " "); word {
	case "Vault":
		return "vault", nil
	case "OpenBao":
		return "openbao", nil
	}
	return "", fmt.Errorf("%s is neither Vault nor OpenBao: %.60q", program, out)
}

// start starts the binary with its storage below dir, and waits until it responds.
// The listener has no TLS, because its traffic never leaves the machine.
func (s *server) start(ctx context.Context, dir string) (err error) {
	s.crashed = make(chan struct{})
	dir, err = filepath.Abs(cmp.Or(dir, os.TempDir()))
	if err != nil {
		return err
	}
	if s.dir, err = s.temporary.Make(dir, "strongroom-rehearsal-"); err != nil {
		return err
	}
	defer func() {
		if err != nil {
			s.stop()
		}
	}()
	if err := os.MkdirAll(s.scratch(), 0o700); err != nil {
		return err
	}
	if s.sockets, err = s.temporary.Make("", "strongroom-"); err != nil {
		return err
	}
	s.client, err = apiclient.New("", &http.Transport{DialContext: s.dial}) // Each launch sets the address.
	if err != nil {
		return err
	}
	return s.launch(ctx)
}

const configFile = "server.hcl"

// configFormat lets the kernel choose the cluster port, which the server binds only when it is unsealed.
const configFormat = `api_addr     = "http://%[1]s"
cluster_addr = "https://127.0.0.1:0"
storage "raft" {
  path                   = %[2]q
  node_id                = "rehearsal"
  performance_multiplier = 1
}
listener "tcp" {
  address         = %[1]q
  cluster_address = "127.0.0.1:0"
  tls_disable     = true
%[3]s}
%[4]s
`

// settingsOf are the settings that only one product knows. A standby of OpenBao would otherwise load the secrets engines.
var settingsOf = map[string]string{"vault": "disable_mlock = true", "openbao": "disable_standby_reads = true"}

var listenerSettingsOf = map[string]string{"openbao": "disable_unauthed_generate_root_endpoints = true\n"}

func (s *server) data() string { return filepath.Join(s.dir, "data") }

// scratch is the server's temporary directory. As on a node it is below the storage, so stop deletes what an interrupted restore leaves there.
func (s *server) scratch() string { return filepath.Join(s.data(), "tmp") }

// launch starts the process on a free port, and waits until it responds. The process outlives the context: stop ends it.
func (s *server) launch(ctx context.Context) error {
	return freeport.Start(func(address string) (string, error) {
		err := s.launchAt(ctx, address)
		return s.log.String(), err
	})
}

// dial connects to the server at its current port, which changes with a restart.
func (s *server) dial(ctx context.Context, network, _ string) (net.Conn, error) {
	address := strings.TrimPrefix(s.client.Address(), "http://")
	if isolated := s.network.Load(); isolated != nil {
		return isolated.Dial(address)
	}
	return new(net.Dialer).DialContext(ctx, network, address)
}

func (s *server) launchAt(ctx context.Context, address string) error {
	config := fmt.Appendf(nil, configFormat, address, s.data(), s.limits+listenerSettingsOf[s.product], s.more+"\n"+settingsOf[s.product])
	if s.isolation != nil { // No other user can reach it.
		config = products.Product{ID: s.product}.OpenGenerateRoot(config)
	}
	if err := os.WriteFile(filepath.Join(s.dir, configFile), config, 0o600); err != nil {
		return err
	}
	if err := s.client.SetAddress("http://" + address); err != nil {
		return err
	}
	s.log.reset()
	running, cancel := context.WithCancel(context.WithoutCancel(ctx))
	cmd := exec.CommandContext(running, s.program, "server", "-config="+filepath.Join(s.dir, configFile))
	cmd.Env = variables.ForServer(s.environment, s.more)
	cmd.Env = append(cmd.Env, "TMPDIR="+s.scratch(), "TMP="+s.scratch()) // the second is for Windows
	cmd.Env = append(cmd.Env, "PLUGIN_UNIX_SOCKET_DIR="+s.sockets)
	cmd.Stdout, cmd.Stderr = &s.log, &s.log
	if err := s.startProcess(cmd); err != nil {
		cancel()
		return fmt.Errorf("cannot start %s: %w", s.program, err)
	}
	ended := make(chan struct{})
	s.cancel, s.ended = cancel, ended
	go func() {
		_ = cmd.Wait() // the reason is in its log
		killPlugins(cmd)
		if isolated := s.network.Load(); isolated != nil {
			isolated.Close()
		}
		if running.Err() == nil && s.log.listens.Load() {
			s.wasKilled.Store(!cmd.ProcessState.Exited() || cmd.ProcessState.ExitCode() == isolation.Killed)
			close(s.crashed)
		}
		close(ended)
	}()
	return s.until(ctx, "does not respond", func() error {
		// Until the server has bound the port, a response would come from a stranger, who must not get the archive.
		if !s.log.listens.Load() {
			return errors.New("it has not reported its start")
		}
		_, err := s.client.Sys().SealStatusWithContext(ctx)
		return err
	})
}

func (s *server) startProcess(cmd *exec.Cmd) error {
	if err := confine(cmd); err != nil {
		return err
	}
	if s.isolation == nil {
		return cmd.Start()
	}
	network, err := isolation.Start(cmd, *s.isolation)
	s.network.Store(network)
	return err
}

// awaitActive waits until the server is unsealed and active.
func (s *server) awaitActive(ctx context.Context) (health *api.HealthResponse, err error) {
	err = s.until(ctx, "does not become active", func() error {
		health, err = s.client.Sys().HealthWithContext(ctx)
		if err == nil && (health.Sealed || health.Standby || !health.Initialized) {
			return errors.New("it is sealed or not active")
		}
		return err
	})
	return health, err
}

// halt ends the process, and keeps its storage.
func (s *server) halt() error {
	s.cancel()
	<-s.ended
	select {
	case <-s.crashed:
		return errExited
	default:
		return nil
	}
}

var errExited = errors.New("the temporary server has exited")

// alive returns a context that ends when the process ends by itself.
func (s *server) alive(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		select {
		case <-s.crashed:
			cancel(errExited)
		case <-ctx.Done():
		}
	}()
	return ctx, func() { cancel(nil) }
}

// stop stops the server and deletes its storage.
func (s *server) stop() {
	if s.cancel != nil {
		s.cancel()
		<-s.ended
	}
	s.temporary.Remove()
}

const pace = 100 * time.Millisecond

// until calls f until it returns nil, the context ends, or the process exits.
func (s *server) until(ctx context.Context, what string, f func() error) error {
	for {
		err := f()
		if err == nil {
			return nil
		}
		select {
		case <-s.ended:
			return hints.With(errExited, s.log.last())
		case <-ctx.Done():
			return hints.With(fmt.Errorf("the temporary server %s: %w", what, err), s.log.last())
		case <-time.After(pace):
		}
	}
}

// tail keeps the end of a log.
type tail struct {
	mu sync.Mutex
	b  []byte
	// listens is set when the server reports its start, which follows the binding of its port.
	listens atomic.Bool
}

const maxTail = 32 << 10

func (t *tail) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.b = append(t.b, p...)
	if !t.listens.Load() && bytes.Contains(t.b, []byte(" server started!")) {
		t.listens.Store(true)
	}
	if len(t.b) > maxTail {
		t.b = append(t.b[:0], t.b[len(t.b)-maxTail:]...)
	}
	return len(p), nil
}

func (t *tail) reset() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.b = nil
	t.listens.Store(false)
}

func (t *tail) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return string(t.b)
}

// last returns the last error in the log, or else the last line.
func (t *tail) last() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	var complaint, line string
	for l := range strings.Lines(string(t.b)) {
		if line = strings.TrimSpace(l); strings.Contains(line, "[ERROR]") || strings.HasPrefix(line, "error ") {
			complaint = line
		}
	}
	return "the server's log: " + cmp.Or(complaint, line, "empty")
}
