// Package fetch is a strict HTTP client for requests that nobody watches, such as those of a boot, and the loop that
// retries them.
package fetch

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/proxy"
)

// Fetcher is an HTTP client for the boot, where a response decides who the machine is. It uses no proxy of the
// environment, follows no redirect, decompresses nothing and keeps no connection. The zero value is ready to use.
type Fetcher struct {
	// Allow opens the firewall for the addresses of a server, and returns the function that restores it. Nil: the
	// firewall is not touched.
	Allow func([]netip.Addr) (restore func() error, err error)
	// Lookup and Dial replace those of package net in tests.
	Lookup func(ctx context.Context, host string) ([]netip.Addr, error)
	Dial   func(ctx context.Context, network, address string) (net.Conn, error)
	// OnRetry is called with the error of each attempt that is followed by another. May be nil.
	OnRetry func(error)
	// Certificates are the client certificates.
	Certificates []tls.Certificate
}

const (
	// attemptTimeout is for one request and its response.
	attemptTimeout = 5 * time.Second
	// defaultTimeout is for all attempts, when the context has no deadline.
	defaultTimeout = 30 * time.Second
)

var errNoCA = errors.New("no CA certificate is configured for its server")

// Get fetches an https URL from a server whose certificate chains up to one of the roots. The body may have up to limit
// bytes. It retries after connection errors, 429 and 5xx until the context ends (30 s without a deadline); untrusted
// certificates, redirects and other statuses are final. Errors show the URL without its query, which may be a secret.
func (f Fetcher) Get(ctx context.Context, rawURL string, roots *x509.CertPool, limit int64) ([]byte, error) {
	u, err := ParseHTTPS(rawURL)
	if err != nil {
		return nil, err
	}
	if roots == nil {
		return nil, fmt.Errorf("cannot fetch %s: %w", Redacted(u), errNoCA)
	}
	ctx, cancel := withDeadline(ctx, defaultTimeout)
	defer cancel()
	body, err := f.https(ctx, Request{URL: u, Limit: limit}, roots, http.StatusOK)
	if err != nil {
		return nil, fmt.Errorf("cannot fetch %s: %w", Redacted(u), err)
	}
	return body, nil
}

// ParseHTTPS parses an https URL without user, password and fragment.
func ParseHTTPS(rawURL string) (*url.URL, error) {
	u, err := url.Parse(rawURL)
	switch {
	case err != nil:
		return nil, errors.New("invalid URL") // err quotes it
	case u.Scheme != "https":
		return nil, hints.With(fmt.Errorf("invalid URL %s: the scheme is not https", Redacted(u)), "the node's configuration must come from an authenticated server: use https://")
	case u.User != nil:
		return nil, fmt.Errorf("invalid URL %s: a user name or password is not allowed", Redacted(u))
	case u.Hostname() == "":
		return nil, fmt.Errorf("invalid URL %s: missing host", Redacted(u))
	case u.Fragment != "":
		return nil, fmt.Errorf("invalid URL %s: a fragment (#) is not allowed", Redacted(u))
	}
	return u, nil
}

// Redacted is a URL for logs and messages, without password and query.
func Redacted(u *url.URL) string {
	s := url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path}
	if u.RawQuery != "" {
		return s.String() + "?…"
	}
	return s.String()
}

// https sends a request, with retries, and returns the body of a response with one of the accepted statuses.
func (f Fetcher) https(ctx context.Context, r Request, roots *x509.CertPool, accept ...int) ([]byte, error) {
	var body []byte
	err := Retry(ctx, f.OnRetry, func(ctx context.Context) error {
		restore, err := f.open(ctx, &r, roots)
		if err != nil {
			return err
		}
		defer func() {
			if err := restore(); err != nil && f.OnRetry != nil {
				f.OnRetry(err)
			}
		}()
		resp, err := f.Do(ctx, r)
		if err != nil {
			return ExplainTLS(err)
		}
		if !slices.Contains(accept, resp.Status) {
			return resp.Err()
		}
		body = resp.Body
		return nil
	})
	return body, err
}

// open completes a request with the addresses of its host and the TLS configuration, and opens the firewall for it.
func (f Fetcher) open(ctx context.Context, r *Request, roots *x509.CertPool) (restore func() error, err error) {
	host := r.URL.Hostname()
	if f.Allow == nil { // what opens the firewall comes before node.hcl, and so before its proxy
		if r.proxy, err = proxy.For(r.URL); err != nil {
			return nil, err
		} else if r.proxy != nil {
			host = r.proxy.Hostname()
		}
	}
	if r.Addresses, err = f.lookup(ctx, host); err != nil {
		return nil, temporary{err}
	}
	r.tls = &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12, ServerName: r.URL.Hostname(), Certificates: f.Certificates}
	if f.Allow == nil {
		return func() error { return nil }, nil
	}
	closeAgain, err := f.Allow(r.Addresses)
	if err != nil {
		return nil, fmt.Errorf("cannot open the firewall: %w", err)
	}
	return func() error {
		if err := closeAgain(); err != nil {
			return fmt.Errorf("cannot restore the firewall: %w", err)
		}
		return nil
	}, nil
}

func (f Fetcher) lookup(ctx context.Context, host string) ([]netip.Addr, error) {
	if a, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{a}, nil
	}
	if f.Lookup != nil {
		return f.Lookup(ctx, host)
	}
	addresses, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	for i := range addresses {
		addresses[i] = addresses[i].Unmap()
	}
	return addresses, err
}

// Request is one request to a server whose addresses are known.
type Request struct {
	Method    string // "": GET
	Body      []byte // of PUT and POST
	URL       *url.URL
	Host      string // "": the host of the URL
	Header    http.Header
	Limit     int64        // bytes of the response's body
	Addresses []netip.Addr // of the host, tried in this order
	tls       *tls.Config
	proxy     *url.URL // if it is set, the addresses are the proxy's
}

// Response is a response that was read completely.
type Response struct {
	Status int
	Header http.Header
	Body   []byte // nil unless the status is 200
}

// Do sends one request and reads the whole response. It neither retries nor opens the firewall.
func (f Fetcher) Do(ctx context.Context, r Request) (Response, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, attemptTimeout, fmt.Errorf("no response within %v", attemptTimeout))
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, r.Method, r.URL.String(), bytes.NewReader(r.Body))
	if err != nil {
		return Response{}, err
	}
	req.Host = r.Host
	if r.Header != nil {
		req.Header = r.Header.Clone()
	}
	resp, err := f.client(ctx, r).Do(req)
	if err != nil {
		return Response{}, temporary{cause(ctx, err)}
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return Response{Status: resp.StatusCode, Header: resp.Header}, nil
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, r.Limit+1))
	switch {
	case err != nil:
		return Response{}, temporary{fmt.Errorf("incomplete response: %w", cause(ctx, err))}
	case int64(len(body)) > r.Limit:
		return Response{}, fmt.Errorf("the response is larger than %d bytes", r.Limit)
	}
	return Response{resp.StatusCode, resp.Header, body}, nil
}

// client returns a client for one request.
func (f Fetcher) client(ctx context.Context, r Request) *http.Client {
	return &http.Client{
		Transport: &http.Transport{
			Proxy:                  http.ProxyURL(r.proxy),
			OnProxyConnectResponse: proxy.Refusal,
			DialContext:            f.dialer(ctx, r.Addresses),
			TLSClientConfig:        r.tls,
			DisableKeepAlives:      true,
			DisableCompression:     true,
			MaxResponseHeaderBytes: 16 << 10,
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// dialer connects to the addresses that the firewall was opened for, without a second DNS query. Connections are closed
// when ctx ends: net/http would finish a handshake after its timeout.
func (f Fetcher) dialer(ctx context.Context, addresses []netip.Addr) func(context.Context, string, string) (net.Conn, error) {
	dial := f.Dial
	if dial == nil {
		dial = (&net.Dialer{}).DialContext
	}
	return func(_ context.Context, network, hostPort string) (net.Conn, error) {
		_, port, err := net.SplitHostPort(hostPort)
		if err != nil {
			return nil, err
		}
		var errs []error
		for i, a := range addresses {
			one, cancel := shareOf(ctx, len(addresses)-i)
			conn, err := dial(one, network, net.JoinHostPort(a.String(), port))
			cancel()
			if err == nil {
				context.AfterFunc(ctx, func() { conn.Close() })
				return conn, nil
			}
			errs = append(errs, err)
		}
		if len(errs) == 0 {
			return nil, errors.New("the host name has no address")
		}
		return nil, errors.Join(errs...)
	}
}

// shareOf divides the remaining time among several attempts, so that an address which drops packets leaves time for the
// others.
func shareOf(ctx context.Context, attempts int) (context.Context, context.CancelFunc) {
	deadline, ok := ctx.Deadline()
	if !ok || attempts < 2 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, time.Until(deadline)/time.Duration(attempts))
}

// cause replaces an error by the cause of the context's end, if it has ended, and removes the URL from an error of
// net/http.
func cause(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if u, ok := errors.AsType[*url.Error](err); ok {
		return u.Err
	}
	return err
}

// ExplainTLS makes errors of TLS final, except for a certificate that is not valid yet: on a node whose clock is behind
// a good one looks like that, until a time server has corrected the clock.
func ExplainTLS(err error) error {
	var invalid x509.CertificateInvalidError
	var verification *tls.CertificateVerificationError
	var record tls.RecordHeaderError
	var remote *net.OpError
	switch {
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired && time.Now().Before(invalid.Cert.NotBefore):
		return temporary{hints.With(fmt.Errorf("the server's certificate is not valid before %s, and this node's clock is at %s",
			invalid.Cert.NotBefore.UTC().Format(time.RFC3339), time.Now().UTC().Format(time.RFC3339)), "check that the time servers can be reached, or set the hardware clock")}
	case errors.As(err, &verification):
		return fmt.Errorf("untrusted server certificate: %w", verification.Err)
	case errors.As(err, &record), errors.Is(err, http.ErrSchemeMismatch):
		return errors.New("the server does not use TLS")
	case errors.As(err, &remote) && remote.Op == "remote error":
		return fmt.Errorf("the server rejected the TLS handshake: %w", remote.Err)
	}
	return err
}

// Err is the error for a status that was not expected. The body is left out, because a server may repeat the request in
// it.
func (r Response) Err() error {
	err := fmt.Errorf("HTTP status %d %s", r.Status, http.StatusText(r.Status))
	switch {
	case r.Status == http.StatusTooManyRequests, r.Status >= 500:
		return temporary{err}
	case r.Status >= 300 && r.Status < 400:
		return hints.With(err, "redirects are not followed: use the final URL")
	}
	return err
}

func withDeadline(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	if _, ok := ctx.Deadline(); ok {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, limit)
}
