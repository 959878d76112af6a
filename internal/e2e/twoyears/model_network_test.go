package twoyears

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/link"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/credentials"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

var noLog = slog.New(slog.DiscardHandler)

// modelAccess is a person's access, with the model as the network.
type modelAccess struct {
	*credentials.Access
	model *model
}

func (a modelAccess) Connect(c clusterdir.Cluster, l clusterdir.Location) (*nodeclient.Session, error) {
	session, err := a.Access.Connect(c, l)
	if err != nil {
		return nil, err
	}
	session.Dial = a.model.dial
	session.Connect = func(context.Context, link.Endpoint) link.Link { return link.Link{Stage: link.Verified} }
	return session, nil
}

func (m *model) dial(_ context.Context, network, address string) (net.Conn, error) {
	defer m.lock()()
	host, port, _ := net.SplitHostPort(address)
	n := m.runningAt(host)
	isOperator := port == strconv.Itoa(operator.DefaultPort)
	if n == nil || !isOperator && n.certificate == nil {
		return nil, &net.OpError{Op: "dial", Net: network, Err: syscall.ECONNREFUSED}
	}
	config := &tls.Config{ClientAuth: tls.RequestClientCert, SessionTicketsDisabled: true}
	server := &http.Server{IdleTimeout: time.Minute, ReadHeaderTimeout: time.Minute, ErrorLog: slog.NewLogLogger(slog.DiscardHandler, 0)}
	if isOperator {
		config.Certificates = []tls.Certificate{n.presented}
		config.ClientAuth = tls.RequireAndVerifyClientCert
		config.ClientCAs = pool(n.files[node.CredentialOperatorCA])
		server.Handler = http.HandlerFunc(n.serveOperator)
	} else {
		config.Certificates = []tls.Certificate{*n.certificate}
		server.Handler = http.HandlerFunc(n.serveAPI)
	}
	near, far := bufferedPipe()
	go server.Serve(&oneConnection{tls.Server(far, config)})
	return near, nil
}

// oneConnection is a listener that accepts once.
type oneConnection struct{ conn net.Conn }

func (*oneConnection) Addr() net.Addr { return &net.TCPAddr{} }
func (*oneConnection) Close() error   { return nil }

func (l *oneConnection) Accept() (net.Conn, error) {
	conn := l.conn
	if conn == nil {
		return nil, net.ErrClosed
	}
	l.conn = nil
	return conn, nil
}

// bufferedConn does not wait for its reader, because both ends of TLS may write at the same time.
type bufferedConn struct {
	net.Conn             // for reading
	queue    chan []byte // nil ends it
}

func bufferedPipe() (near, far net.Conn) {
	nearIn, farOut := net.Pipe()
	farIn, nearOut := net.Pipe()
	return newBufferedConn(nearIn, nearOut), newBufferedConn(farIn, farOut)
}

func newBufferedConn(in, out net.Conn) net.Conn {
	c := bufferedConn{in, make(chan []byte, 256)}
	go func() {
		defer out.Close()
		for chunk := <-c.queue; chunk != nil; chunk = <-c.queue {
			_, _ = out.Write(chunk) // The other end may have closed.
		}
	}()
	return c
}

func (c bufferedConn) Write(p []byte) (int, error) {
	c.queue <- append([]byte{}, p...)
	return len(p), nil
}

func (c bufferedConn) Close() error {
	c.queue <- nil
	return c.Conn.Close()
}

// serveOperator does the work of a node's listener.
func (n *machine) serveOperator(w http.ResponseWriter, r *http.Request) {
	client := operator.ClientOf(r.TLS.PeerCertificates[0])
	unlock := n.model.lock()
	here := n.here()
	isRevoked := slices.Contains(n.config.Operator.Revoked, client.Serial)
	unlock()
	switch {
	case here.BootID == "":
		panic(http.ErrAbortHandler)
	case isRevoked:
		w.WriteHeader(http.StatusUnauthorized)
		w.Write(toJSON(operator.Event{Error: &operator.Error{Code: operator.Unauthenticated, Message: "the certificate is revoked"}}))
	case r.URL.Path == operator.HelloPath:
		w.Write(toJSON(operator.Hello{Node: here, Client: client, RequestID: rand.Text()}))
	default:
		request, err := operator.ParseRequest(r.Body)
		if err == nil {
			w.Write(n.execute(here, operator.Order{Operation: path.Base(r.URL.Path), Client: client, Request: request}))
		}
	}
}

func (n *machine) execute(here operator.Node, order operator.Order) []byte {
	w := worker.Worker{Name: must.Get(operator.Find(order.Operation)).Worker, Handlers: n.handlers, Log: noLog,
		Node: func() (operator.Node, error) { return here, nil }}
	near, far := net.Pipe()
	defer near.Close()
	go w.Serve(context.Background(), far)
	must.Get(near.Write(append(toJSON(order), '\n')))
	var answer bytes.Buffer
	_ = operator.ReadEvents(io.TeeReader(near, &answer), func(operator.Event) error { return nil }) // The client sees a missing end.
	return answer.Bytes()
}

// RoundTrip connects the node's agent to its own server.
func (n *machine) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Body == nil {
		r.Body = http.NoBody
	}
	w := httptest.NewRecorder()
	n.serveAPI(w, r)
	return w.Result(), nil
}
