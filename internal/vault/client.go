package vault

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/httpclient"
)

// maxResponse bounds the body of a response, other than that of [Client.Open].
const maxResponse = 1 << 20

// ErrTooLarge is the error of a response that exceeds its limit.
var ErrTooLarge = errors.New("the response is too large")

// Options of a client.
type Options struct {
	Address     string                           // URL of the API: "https://127.0.0.1:8200"
	CAs         *x509.CertPool                   // trusted CAs; nil: none
	ServerName  string                           // expected in the server's certificate; empty: the host of the address
	Pinned      *x509.Certificate                // the only certificate that the server may have, whatever names it has; nil: any by CAs
	Certificate func() (*tls.Certificate, error) // client certificate, loaded at each handshake; nil: none
	Timeout     time.Duration                    // of a request
	Connections int                              // most at once; 0: 2
	// AnyDateOnLoopback lets a server at a loopback address have a certificate that has expired or is not valid yet. A date reaches all nodes at
	// once, and must not cut their agents off from their own servers.
	AnyDateOnLoopback bool
	// Foreign means that the server is not a member of this cluster, so that the proxy of node.hcl applies.
	Foreign bool
	// Dial opens the connections. It may be nil.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Unverified accepts any certificate. Such a client must send no token, and its responses prove nothing.
	Unverified bool
	// Transport replaces the network, for a model of a cluster. It is nil outside tests.
	Transport http.RoundTripper
}

// Client sends requests to one server. It is safe for concurrent use.
type Client struct {
	address string
	timeout time.Duration
	http    *http.Client
}

// New returns a client. It does not connect yet.
func New(o Options) *Client {
	config := TLS(o.CAs, o.ServerName)
	if u, err := url.Parse(o.Address); o.AnyDateOnLoopback && err == nil && net.ParseIP(u.Hostname()).IsLoopback() {
		ignoreDates(config, u.Hostname())
	}
	if o.Unverified {
		config.InsecureSkipVerify = true
		config.VerifyConnection = nil
	}
	if o.Pinned != nil {
		pin(config, o.Pinned)
	}
	if o.Certificate != nil {
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return o.Certificate() }
	}
	h := httpclient.New(config, o.Timeout, cmp.Or(o.Connections, 2))
	h.Timeout = 0 // by context instead, since a stream takes longer
	if o.Dial == nil {
		// The transport lets a dial outlive its request. The request's own timeout must come first.
		o.Dial = redialling((&net.Dialer{Timeout: 2 * o.Timeout}).DialContext)
	}
	h.Transport.(*http.Transport).DialContext = o.Dial
	if !o.Foreign {
		h.Transport.(*http.Transport).Proxy = nil
	}
	if o.Transport != nil {
		h.Transport = o.Transport
	}
	h.Transport = httpclient.RetryLocationReader{RoundTripper: h.Transport}
	return &Client{strings.TrimSuffix(o.Address, "/"), o.Timeout, h}
}

// Request to a server.
type Request struct {
	Method    string // empty: GET
	Path      string // below /v1/, with the query
	Token     []byte
	Namespace string
	Header    http.Header // in addition to those of token and namespace
	Body      any         // sent as JSON; nil: none
	Absent    any         // receives the body of a response with status 404; may be nil
}

// Read sends a GET request and decodes the response into out.
func (c *Client) Read(ctx context.Context, path string, token []byte, out any) error {
	return c.Do(ctx, Request{Path: path, Token: token}, out)
}

// Write sends a POST request and decodes the response into out, which may be nil.
func (c *Client) Write(ctx context.Context, path string, token []byte, body, out any) error {
	return c.Do(ctx, Request{Method: http.MethodPost, Path: path, Token: token, Body: body}, out)
}

// Do sends a request and decodes the response into out, which may be nil. The buffers that held the response are wiped: for a secret, out is a
// *json.RawMessage or has fields of bytes, which the caller wipes.
func (c *Client) Do(ctx context.Context, r Request, out any) error {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	response, err := c.send(ctx, r)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	b, err := readBody(response.Body, maxResponse)
	if err != nil {
		return fmt.Errorf("%s: %w", r.endpoint(), err)
	}
	defer clear(b)
	if out == nil {
		return nil
	}
	if err := json.Unmarshal(b, out); err != nil {
		return fmt.Errorf("%s: invalid response: %w", r.endpoint(), err)
	}
	return nil
}

// Open returns the body of a response as it arrives, unchanged. The client's timeout ends with the response's header; the transfer lasts as long as
// ctx. A body of more than limit bytes ends with [ErrTooLarge]; 0: no limit.
func (c *Client) Open(ctx context.Context, r Request, limit int64) (io.ReadCloser, error) {
	ctx, cancel := context.WithCancel(ctx)
	timer := time.AfterFunc(c.timeout, cancel)
	r.Header = r.Header.Clone()
	if r.Header == nil {
		r.Header = http.Header{}
	}
	r.Header.Set("Accept-Encoding", "identity")
	response, err := c.send(ctx, r)
	if !timer.Stop() && (err == nil || errors.Is(err, context.Canceled)) {
		if err == nil {
			response.Body.Close()
		}
		return nil, fmt.Errorf("%s: %w", r.endpoint(), context.DeadlineExceeded)
	}
	if err != nil {
		cancel()
		return nil, err
	}
	return &stream{response.Body, cancel, limit, limit > 0, r.endpoint()}, nil
}

// stream is the body of a response.
type stream struct {
	body     io.ReadCloser
	cancel   context.CancelFunc
	left     int64
	bounded  bool
	endpoint string
}

func (s *stream) Read(p []byte) (int, error) {
	n, err := s.body.Read(p)
	if s.left -= int64(n); s.bounded && s.left < 0 {
		return 0, fmt.Errorf("%s: %w", s.endpoint, ErrTooLarge)
	}
	return n, err
}

func (s *stream) Close() error {
	defer s.cancel()
	return s.body.Close()
}

// endpoint is the path without its query.
func (r Request) endpoint() string {
	path, _, _ := strings.Cut(r.Path, "?")
	return path
}

// send returns a successful response, or a [ResponseError].
func (c *Client) send(ctx context.Context, r Request) (*http.Response, error) {
	var content io.Reader
	if r.Body != nil {
		b, err := json.Marshal(r.Body)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", r.endpoint(), err)
		}
		content = bytes.NewReader(b)
	}
	request, err := http.NewRequestWithContext(ctx, r.Method, c.address+"/v1/"+r.Path, content)
	if err != nil {
		return nil, err
	}
	maps.Copy(request.Header, r.Header)
	request.Header.Set("X-Vault-Request", "true")
	if token := bytes.TrimSpace(r.Token); len(token) > 0 {
		request.Header.Set("X-Vault-Token", string(token))
	}
	if r.Namespace != "" {
		request.Header.Set("X-Vault-Namespace", r.Namespace)
	}
	response, err := c.http.Do(request)
	if err != nil {
		if at, ok := errors.AsType[*url.Error](err); ok {
			err = at.Err
		}
		return nil, fmt.Errorf("%s: %w", r.endpoint(), err)
	}
	response.Body = &body{response.Body, ctx}
	if response.StatusCode == http.StatusOK || response.StatusCode == http.StatusNoContent {
		return response, nil
	}
	defer response.Body.Close()
	b, _ := readBody(response.Body, maxResponse) // the status is error enough
	if r.Absent != nil && response.StatusCode == http.StatusNotFound {
		_ = json.Unmarshal(b, r.Absent) // most have no data
	}
	failure := &ResponseError{r.endpoint(), response.StatusCode, parseErrors(b)}
	if len(r.Token) > 0 && response.StatusCode == http.StatusForbidden {
		failure.Errors = explainDenied(failure.Errors)
	}
	return nil, failure
}

// body is that of a response. A server that sees the connection closing may end its response in order: what was cut short must not look whole.
type body struct {
	io.ReadCloser
	ctx context.Context
}

func (b *body) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if err == io.EOF && b.ctx.Err() != nil {
		err = b.ctx.Err()
	}
	return n, err
}

// readBody reads a whole body. A buffer that it outgrows is wiped, since it holds the beginning of a secret.
func readBody(body io.Reader, limit int) ([]byte, error) {
	b := make([]byte, 0, 4<<10)
	for {
		if len(b) == cap(b) {
			grown := append(make([]byte, 0, 2*cap(b)), b...)
			clear(b)
			b = grown
		}
		n, err := body.Read(b[len(b):cap(b)])
		b = b[:len(b)+n]
		switch {
		case len(b) > limit:
			err = fmt.Errorf("%w: more than %d bytes", ErrTooLarge, limit)
		case err == io.EOF:
			return b, nil
		case err == nil:
			continue
		}
		clear(b)
		return nil, err
	}
}
