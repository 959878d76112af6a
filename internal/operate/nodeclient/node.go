package nodeclient

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/base/proxy"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/node/nodekey"
)

// Node is the operator's API of one node. It is safe for concurrent use.
type Node struct {
	Address string // HOST:PORT

	session *Session
	http    *http.Client
}

const (
	connectTimeout = 5 * time.Second
	// silenceTimeout is how long a node may send nothing. It sends an empty event every few seconds.
	silenceTimeout = 45 * time.Second
	maxReply       = 16 << 10 // of a greeting or a refusal
)

func (s *Session) newNode(address string) *Node {
	var transport http.RoundTripper = s.route(&http.Transport{
		DialContext:         s.dial,
		TLSHandshakeTimeout: 2 * connectTimeout,
		IdleConnTimeout:     5 * time.Second, // less than the node's, so that no request meets a closing connection
		DisableCompression:  true,

		MaxResponseHeaderBytes: maxReply,
		TLSClientConfig: &tls.Config{
			MinVersion:           tls.VersionTLS13,
			GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return s.certificateFor(address), nil },
			// VerifyConnection replaces the usual verification, which knows neither endorsements nor pinned keys.
			InsecureSkipVerify: true,
			VerifyConnection:   func(c tls.ConnectionState) error { return s.verify(address, c.PeerCertificates) },
		},
	})
	if s.Transport != nil {
		transport = s.Transport
	}
	return &Node{Address: address, session: s, http: &http.Client{
		Transport:     transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

// route makes a transport use the context's proxy, and no other.
func (s *Session) route(t *http.Transport) *http.Transport {
	through, _ := s.context.proxy() // Load has checked it.
	return proxy.Fixed(t, through)
}

func (s *Session) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if s.Dial != nil {
		return s.Dial(ctx, network, address)
	}
	return (&net.Dialer{Timeout: connectTimeout}).DialContext(ctx, network, address)
}

// Hello asks the node for its id and its boot, and saves its key in the context.
func (n *Node) Hello(ctx context.Context) (operator.Hello, error) {
	hello, _, err := n.hello(ctx)
	return hello, err
}

// hello also returns the certificates that the node has presented.
func (n *Node) hello(ctx context.Context) (operator.Hello, []*x509.Certificate, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, 4*connectTimeout, errors.New("the node does not answer"))
	defer cancel()
	var hello operator.Hello
	response, err := n.greetWithAnyCertificate(ctx)
	if err != nil {
		return hello, nil, err
	}
	defer response.Body.Close()
	err = json.NewDecoder(io.LimitReader(response.Body, maxReply)).Decode(&hello)
	if err != nil || !names.IsName(hello.NodeID) || !names.IsName(hello.BootID) {
		return operator.Hello{}, nil, errors.New("the answer is not that of an operator API")
	}
	hello.Key = nodekey.Fingerprint(response.TLS.PeerCertificates[0]) // what the node has proven, not what it says
	n.session.learn(n.Address, hello.Key, hello.NodeID)
	return hello, response.TLS.PeerCertificates, nil
}

// do returns a response with the status 200, or an error.
func (n *Node) do(ctx context.Context, method, path string, body io.Reader, size int64) (*http.Response, error) {
	target := url.URL{Scheme: "https", Host: n.Address, Path: path}
	request, err := http.NewRequestWithContext(ctx, method, target.String(), body)
	if err != nil {
		return nil, err
	}
	request.ContentLength = size
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Date", time.Now().UTC().Format(http.TimeFormat)) // for a node that has lost the time
	response, err := n.http.Do(request)
	if err != nil {
		return nil, explain(err)
	}
	if response.StatusCode == http.StatusOK {
		return response, nil
	}
	defer response.Body.Close()
	var refusal operator.Event
	if json.NewDecoder(io.LimitReader(response.Body, maxReply)).Decode(&refusal) != nil || refusal.Error == nil {
		return nil, fmt.Errorf("the answer is not that of an operator API: HTTP status %d", response.StatusCode)
	}
	return nil, n.explainRefusal(response, printable(refusal.Error))
}

// MayBeAlive reports whether a request has failed for another reason than the node's silence: the node has refused it,
// is too old, could not be verified, or was never asked because a name server has failed.
func MayBeAlive(err error) bool {
	_, refused := errors.AsType[*operator.Error](err)
	lookup, _ := errors.AsType[*net.DNSError](err)
	lookupFailed := lookup != nil && !lookup.IsNotFound
	return refused || lookupFailed || errors.Is(err, errUnverified) || errors.Is(err, feature.ErrTooOld)
}

func explain(err error) error {
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		err = wrapped.Err
	}
	failed, _ := errors.AsType[*net.OpError](err)
	switch {
	case failed != nil && failed.Op == "proxyconnect":
		return hints.With(err, "check that the proxy of the cluster's directory or of your context is running")
	case errors.Is(err, syscall.ENETUNREACH):
		return hints.With(err, "connect this computer to the nodes' network, for example through your VPN")
	case failed != nil && failed.Op == "dial":
		return hints.With(err, "check that the node runs, that its node.hcl has an operator block, and that "+
			"operator.clients contains this machine's address")
	case failed != nil && failed.Op == "remote error" && strings.Contains(err.Error(), "certificate"):
		return errOtherCA
	}
	return err
}
