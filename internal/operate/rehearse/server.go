package rehearse

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// server is a temporary server: a process that listens on loopback only, with storage that stop deletes.
type server struct {
	program string
	client  *api.Client
	log     tail
	dir     string
	cancel  context.CancelFunc
	ended   chan struct{} // closed when the process has ended
	crashed chan struct{} // closed when it has ended by itself
}

// product detects Vault or OpenBao by the output of the version command: "Vault v1.21.1 (…)", "OpenBao v2.6.0 …".
func product(ctx context.Context, program string) (id string, err error) {
	out, err := exec.CommandContext(ctx, program, "version").Output()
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

// start starts the binary with its storage below dir, and waits until it responds. limits is added to its listener, and more to its configuration. The
// listener has no TLS, because its traffic never leaves the machine.
func start(ctx context.Context, product, program, dir, limits, more string) (_ *server, err error) {
	s := &server{program: program, crashed: make(chan struct{})}
	if s.dir, err = os.MkdirTemp(dir, "strongroom-rehearsal-"); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			s.stop()
		}
	}()
	ports, err := freePorts(2)
	if err != nil {
		return nil, err
	}
	config := fmt.Sprintf("api_addr = \"http://%[1]s\"\ncluster_addr = \"https://%[2]s\"\nstorage \"raft\" {\n  path = %[3]q\n  node_id = \"rehearsal\"\n  performance_multiplier = 1\n}\n"+
		"listener \"tcp\" {\n  address = %[1]q\n  cluster_address = %[2]q\n  tls_disable = true\n%[5]s}\n%[4]s\n", ports[0], ports[1], filepath.Join(s.dir, "data"), more, limits)
	if product == "vault" {
		config += "disable_mlock = true\n" // removed in OpenBao
	}
	if err := errors.Join(os.MkdirAll(s.scratch(), 0o700), os.WriteFile(filepath.Join(s.dir, configFile), []byte(config), 0o600)); err != nil {
		return nil, err
	}
	if s.client, err = api.NewClient(&api.Config{Address: "http://" + ports[0]}); err != nil {
		return nil, err
	}
	s.client.SetMaxRetries(0)
	s.forget()
	return s, s.launch(ctx)
}

const configFile = "server.hcl"

// scratch is the server's temporary directory. As on a node it is below the storage, so stop deletes what an interrupted restore leaves there.
func (s *server) scratch() string { return filepath.Join(s.dir, "data", "tmp") }

// launch starts the process, and waits until it responds. The process outlives the context: stop ends it.
func (s *server) launch(ctx context.Context) error {
	running, cancel := context.WithCancel(context.WithoutCancel(ctx))
	cmd := exec.CommandContext(running, s.program, "server", "-config="+filepath.Join(s.dir, configFile))
	cmd.Env = append(os.Environ(), "TMPDIR="+s.scratch(), "TMP="+s.scratch()) // the second is for Windows
	cmd.Stdout, cmd.Stderr = &s.log, &s.log
	if err := cmd.Start(); err != nil {
		cancel()
		return fmt.Errorf("cannot start %s: %w", s.program, err)
	}
	ended := make(chan struct{})
	s.cancel, s.ended = cancel, ended
	go func() {
		_ = cmd.Wait() // the reason is in its log
		if running.Err() == nil {
			close(s.crashed)
		}
		close(ended)
	}()
	return s.until(ctx, "does not respond", func() error {
		_, err := s.client.Sys().SealStatusWithContext(ctx)
		return err
	})
}

// restart restarts the process with the same storage.
func (s *server) restart(ctx context.Context) error {
	s.cancel()
	<-s.ended
	select {
	case <-s.crashed:
		return errExited
	default:
		return s.launch(ctx)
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

// forget removes token and namespace from the client, which it may also have from the user's environment.
func (s *server) forget() {
	s.client.ClearToken()
	s.client.ClearNamespace()
}

// stop stops the server and deletes its storage.
func (s *server) stop() {
	if s.cancel != nil {
		s.cancel()
		<-s.ended
	}
	_ = os.RemoveAll(s.dir)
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

// freePorts returns free addresses on loopback.
func freePorts(count int) ([]string, error) {
	var out []string
	for range count {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, fmt.Errorf("cannot find a free port: %w", err)
		}
		defer l.Close()
		out = append(out, l.Addr().String())
	}
	return out, nil
}

// tail keeps the end of a log.
type tail struct {
	mu sync.Mutex
	b  []byte
}

const maxTail = 32 << 10

func (t *tail) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.b = append(t.b, p...); len(t.b) > maxTail {
		t.b = append(t.b[:0], t.b[len(t.b)-maxTail:]...)
	}
	return len(p), nil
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
