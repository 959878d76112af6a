// Package listener is the part of the operator's API that listens on the network. It has no privileges: it identifies
// the client, checks the request, and relays it to a worker.
package listener

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/fsnotify/fsnotify"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/node/nodekey"
)

// Options of a [Listener]. All are required.
type Options struct {
	Directory string                     // with the files that configure writes
	Socket    func(worker string) string // on a node: [operator.Socket]
	Node      func() (operator.Node, error)
	Counters  string // the file that the agent exports as metrics
	Now       func() time.Time
	Log       *slog.Logger
}

// Listener serves the operator's API.
type Listener struct {
	Options
	settings    settingsFiles
	connections connections
	roles       map[operator.Role]*share // "": clients that are refused whatever they ask
	counters    *counters
	idle        idleWorkers
	strangers   pace // of the log's entries about failed handshakes
}

// ErrOff is the error of [New] if node.hcl does not turn the API on.
var ErrOff = errors.New("the operator's API is off")

// New reads the settings.
func New(o Options) (*Listener, error) {
	l := &Listener{Options: o, settings: settingsFiles{dir: o.Directory}, counters: newCounters(o.Counters, o.Log)}
	l.roles = map[operator.Role]*share{"": {}}
	for _, role := range operator.Roles() {
		l.roles[role] = &share{}
	}
	_, err := l.settings.current()
	return l, err
}

// Port returns the port that the image allows.
func (l *Listener) Port() int { return l.settings.last().Port }

const (
	handshakeTimeout = 10 * time.Second
	requestTimeout   = 15 * time.Second // for reading a request, and for a connection without one
)

// Serve serves until the context ends or the API is turned off. It closes the socket.
func (l *Listener) Serve(ctx context.Context, socket net.Listener) error {
	defer socket.Close()
	watcher, err := fsnotify.NewWatcher()
	if err != nil {
		return fmt.Errorf("cannot watch the settings: %w", err)
	}
	defer watcher.Close()
	if err := watcher.Add(l.Directory); err != nil {
		return fmt.Errorf("cannot watch the settings: %w", err)
	}
	ctx, stop := context.WithCancel(ctx)
	server := &http.Server{
		Handler:        http.HandlerFunc(l.serveRequest),
		BaseContext:    func(net.Listener) context.Context { return ctx },
		ConnContext:    func(ctx context.Context, c net.Conn) context.Context { return withConnection(ctx, c) },
		ReadTimeout:    requestTimeout,
		WriteTimeout:   2 * requestTimeout,
		MaxHeaderBytes: 8 << 10,
		ErrorLog:       log.New(slogWriter{l.Log}, "", 0),

		DisableGeneralOptionsHandler: true,
	}
	authenticated := &handshaken{Listener: socket, conns: make(chan net.Conn), done: ctx.Done()}
	var tasks sync.WaitGroup
	defer tasks.Wait()
	defer server.Close()
	defer stop()
	failed := make(chan error, 2)
	tasks.Go(func() { failed <- server.Serve(authenticated) })
	tasks.Go(func() { failed <- l.accept(ctx, socket, authenticated.conns) })
	tasks.Go(func() { l.counters.save(ctx) })
	l.Log.Info("serving the operator's API", "address", socket.Addr().String(), "key", l.fingerprint())
	for {
		s, err := l.settings.current()
		if errors.Is(err, ErrOff) {
			l.Log.Info("node.hcl has turned the operator's API off")
			return nil
		} else if err != nil {
			l.Log.Error("the last settings stay in use", "error", err)
		} else {
			l.counters.setExpiry(s.Expiry)
		}
		select {
		case <-ctx.Done():
			return nil
		case err := <-failed:
			if ctx.Err() != nil {
				return nil
			}
			return err
		case <-watcher.Events:
		case <-watcher.Errors:
		}
	}
}

func (l *Listener) fingerprint() string { return nodekey.Fingerprint(l.settings.last().identity.Leaf) }

// accept passes on the connections whose client has a certificate of the operators' CA. No other client reaches the
// parser of HTTP.
func (l *Listener) accept(ctx context.Context, socket net.Listener, out chan<- net.Conn) error {
	for {
		raw, err := socket.Accept()
		if errors.Is(err, net.ErrClosed) {
			return err
		} else if err != nil { // out of descriptors or buffers, which passes
			time.Sleep(100 * time.Millisecond)
			continue
		}
		c := l.connections.add(raw)
		go func() {
			conn, err := l.handshake(ctx, c)
			if err != nil {
				c.Close()
				return
			}
			select {
			case out <- conn:
			case <-ctx.Done():
				c.Close()
			}
		}()
	}
}

func (l *Listener) handshake(ctx context.Context, c *connection) (*tls.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	s, claimed := l.settings.latest(), ""
	conn := tls.Server(c, &tls.Config{
		MinVersion:             tls.VersionTLS13,
		Certificates:           []tls.Certificate{s.identity},
		SessionTicketsDisabled: true,
		ClientAuth:             tls.RequireAnyClientCert,
		// Dates, revocation and role are checked for each request, where the client can be told the reason.
		VerifyConnection: func(state tls.ConnectionState) error {
			claimed = state.PeerCertificates[0].Subject.CommonName
			return s.Issued(state.PeerCertificates)
		},
	})
	if err := conn.HandshakeContext(ctx); err != nil {
		l.counters.count("none", "", string(operator.Unauthenticated))
		if skipped, ok := l.strangers.allow(time.Now()); ok {
			l.Log.Warn("refused a connection", "result", operator.Unauthenticated, "from", c.RemoteAddr().String(),
				"unverified_name", short(claimed), "error", short(err.Error()), "not_logged", skipped)
		}
		return nil, err
	}
	client, err := s.Authenticate(conn.ConnectionState().PeerCertificates, l.Now())
	if err == nil {
		l.connections.assign(c, client.Role)
	}
	return conn, nil
}

// handshaken is a listener whose connections have passed the handshake.
type handshaken struct {
	net.Listener
	conns chan net.Conn
	done  <-chan struct{}
}

func (h *handshaken) Accept() (net.Conn, error) {
	select {
	case c := <-h.conns:
		return c, nil
	case <-h.done:
		return nil, net.ErrClosed
	}
}

type slogWriter struct{ log *slog.Logger }

func (w slogWriter) Write(p []byte) (int, error) {
	w.log.Error("the HTTP server reports a problem", "error", string(p))
	return len(p), nil
}

// short limits a client's text in the log.
func short(text string) string { return fmt.Sprintf("%.512s", text) }
