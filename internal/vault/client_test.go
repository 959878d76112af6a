package vault

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/httpclient"
)

// serve starts a server that requests a client certificate, and returns a client that trusts it.
func serve(t testing.TB, handler http.HandlerFunc, change ...func(*Options)) *Client {
	t.Helper()
	server := httptest.NewUnstartedServer(handler)
	server.TLS = &tls.Config{ClientAuth: tls.RequestClientCert}
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	t.Cleanup(server.Close)
	cas := x509.NewCertPool()
	cas.AddCert(server.Certificate())
	o := Options{Address: server.URL + "/", CAs: cas, Timeout: time.Minute}
	for _, c := range change {
		c(&o)
	}
	return New(o)
}

func TestTrustsItsCAsOnly(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Options)
		ok     bool
	}{
		"its CA":                    {func(*Options) {}, true},
		"a name of the certificate": {func(o *Options) { o.ServerName = "example.com" }, true},
		"another name":              {func(o *Options) { o.ServerName = "vault.example.net" }, false},
		"no CA":                     {func(o *Options) { o.CAs = nil }, false},
		"another CA":                {func(o *Options) { o.CAs = x509.NewCertPool() }, false},
	} {
		client := serve(t, func(http.ResponseWriter, *http.Request) {}, c.change)
		if err := client.Read(t.Context(), "sys/leader", []byte("hvs.secret"), nil); (err == nil) != c.ok {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// A pinned certificate needs no CA and no name, and no other will do.
func TestPinned(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer server.Close()
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	other := *server.Certificate()
	other.Raw = append(bytes.Clone(other.Raw), 0)
	for certificate, ok := range map[*x509.Certificate]bool{server.Certificate(): true, &other: false} {
		client := New(Options{Address: server.URL, ServerName: "vault.example.net", Pinned: certificate, Timeout: time.Minute})
		if err := client.Read(t.Context(), "sys/leader", []byte("hvs.secret"), nil); (err == nil) != ok {
			t.Errorf("pinned %t: %v", ok, err)
		}
	}
}

func TestClientCertificate(t *testing.T) {
	var shown int
	handler := func(_ http.ResponseWriter, r *http.Request) { shown = len(r.TLS.PeerCertificates) }
	certificate := httptest.NewUnstartedServer(nil)
	certificate.StartTLS()
	defer certificate.Close()
	for want, load := range []func() (*tls.Certificate, error){nil, func() (*tls.Certificate, error) { return &certificate.TLS.Certificates[0], nil }} {
		client := serve(t, handler, func(o *Options) { o.Certificate = load })
		if err := client.Read(t.Context(), "sys/leader", nil, nil); err != nil || shown != want {
			t.Errorf("%d certificates, want %d: %v", shown, want, err)
		}
	}
	client := serve(t, handler, func(o *Options) {
		o.Certificate = func() (*tls.Certificate, error) { return nil, errors.New("no such file") }
	})
	if err := client.Read(t.Context(), "sys/leader", nil, nil); err == nil || !strings.Contains(hints.Render(err), "no such file") {
		t.Errorf("a certificate that cannot be loaded: %v", err)
	}
}

// What a request carries is what its caller gave: the environment of the vault command is an operator's, not the node's.
func TestRequest(t *testing.T) {
	for _, name := range []string{"VAULT_ADDR", "VAULT_TOKEN", "VAULT_NAMESPACE", "VAULT_CACERT", "VAULT_HEADERS", "VAULT_PROXY_ADDR", "HTTPS_PROXY", "BAO_TOKEN"} {
		t.Setenv(name, "https://127.0.0.1:1/environment")
	}
	var got *http.Request
	var body []byte
	client := serve(t, func(w http.ResponseWriter, r *http.Request) {
		got = r
		body, _ = io.ReadAll(r.Body)
		fmt.Fprint(w, `{"data":{"value":1}}`)
	})
	if client.http.Transport.(httpclient.RetryLocationReader).RoundTripper.(*http.Transport).Proxy != nil {
		t.Error("it uses a proxy")
	}
	var out struct{ Data struct{ Value int } }
	err := client.Do(t.Context(), Request{Method: http.MethodPut, Path: "secret/data/a?version=2", Token: []byte(" hvs.secret\n"), Namespace: "team/a",
		Header: http.Header{"X-Vault-Wrap-Ttl": {"60"}}, Body: map[string]string{"a": "b"}}, &out)
	if err != nil || out.Data.Value != 1 {
		t.Fatalf("%+v, %v", out, err)
	}
	if line := got.Method + " " + got.RequestURI + " " + string(body); line != `PUT /v1/secret/data/a?version=2 {"a":"b"}` {
		t.Error(line)
	}
	for name, want := range map[string]string{"X-Vault-Request": "true", "X-Vault-Token": "hvs.secret", "X-Vault-Namespace": "team/a", "X-Vault-Wrap-Ttl": "60"} {
		if h := got.Header.Get(name); h != want {
			t.Errorf("%s: %q, want %q", name, h, want)
		}
	}
	if err := client.Read(t.Context(), "sys/leader", nil, nil); err != nil || got.Method != http.MethodGet || len(body) > 0 {
		t.Errorf("%s with %d bytes, %v", got.Method, len(body), err)
	}
	if got.Header["X-Vault-Token"] != nil || got.Header["X-Vault-Namespace"] != nil {
		t.Errorf("neither token nor namespace were given: %v", got.Header)
	}
	if err := client.Write(t.Context(), "sys/step-down", []byte("hvs.\nsecret"), nil, nil); err == nil || strings.Contains(hints.Render(err), "secret") {
		t.Errorf("a token with a line break: %v", err)
	}
}

// A token goes to the server that it was sent to, and a change that was only redirected has not been made.
func TestRedirectIsNotFollowed(t *testing.T) {
	elsewhere := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("it followed the redirect") }))
	defer elsewhere.Close()
	for _, status := range []int{http.StatusMovedPermanently, http.StatusFound, http.StatusTemporaryRedirect, http.StatusPermanentRedirect} {
		client := serve(t, func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, elsewhere.URL+r.URL.Path, status) })
		if err := client.Write(t.Context(), "sys/step-down", []byte("hvs.secret"), nil, nil); StatusCode(err) != status {
			t.Errorf("%d: %v", status, err)
		}
		if _, err := client.Open(t.Context(), Request{Path: "sys/storage/raft/snapshot", Token: []byte("hvs.secret")}, 0); StatusCode(err) != status {
			t.Errorf("%d, as a stream: %v", status, err)
		}
	}
}

func TestErrors(t *testing.T) {
	for body, want := range map[string]struct {
		text, reason string
		notFound     bool
	}{
		`{"errors":["1 error occurred:\n\t* permission denied\n\n"]}`: {"a/b: HTTP status 404: 1 error occurred: * permission denied", "1 error occurred: * permission denied", false},
		`{"errors":["one","two"]}`:                                    {"a/b: HTTP status 404: one; two", "one; two", false},
		`{"errors":[]}`:                                               {"a/b: HTTP status 404", "a/b: HTTP status 404", true},
		`<html>not Vault</html>`:                                      {"a/b: HTTP status 404", "a/b: HTTP status 404", true},
		strings.Repeat("a", maxResponse+1):                            {"a/b: HTTP status 404", "a/b: HTTP status 404", true},
		``:                                                            {"a/b: HTTP status 404", "a/b: HTTP status 404", true},
		`{"errors":["no handler for route \"a\""]}`:                   {`a/b: HTTP status 404: no handler for route "a"`, `no handler for route "a"`, false},
	} {
		client := serve(t, func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusNotFound)
			_, _ = io.WriteString(w, body)
		})
		err := client.Read(t.Context(), "a/b?c=d", nil, nil)
		if err == nil || hints.Render(err) != want.text || Reason(err) != want.reason || IsNotFound(err) != want.notFound || StatusCode(fmt.Errorf("wrapped: %w", err)) != http.StatusNotFound {
			t.Errorf("%.60q: %v; %s; not found %t", body, err, Reason(err), IsNotFound(err))
		}
	}
	if err := errors.New("another"); StatusCode(err) != 0 || IsNotFound(err) || Reason(err) != "another" {
		t.Error("another error")
	}
	client := serve(t, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "<html>") })
	if err := client.Read(t.Context(), "a/b", nil, &struct{}{}); err == nil || !strings.HasPrefix(err.Error(), "a/b: invalid response: ") {
		t.Errorf("no JSON: %v", err)
	}
	client = New(Options{Address: "https://127.0.0.1:1", Timeout: time.Minute})
	if err := client.Read(t.Context(), "a/b", nil, nil); err == nil || strings.Count(hints.Render(err), "a/b") != 1 || !strings.HasPrefix(err.Error(), "a/b: ") {
		t.Errorf("nobody listens: %v", err)
	}
}

func TestLimits(t *testing.T) {
	size := 0
	client := serve(t, func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write([]byte(`"`))
		_, _ = w.Write(bytes.Repeat([]byte("a"), size-2))
		_, _ = w.Write([]byte(`"`))
	})
	for size = range []int{maxResponse, maxResponse + 1} {
		size += maxResponse
		var out string
		err := client.Read(t.Context(), "a", nil, &out)
		if fits := size == maxResponse; fits && (err != nil || len(out) != size-2) || !fits && !errors.Is(err, ErrTooLarge) {
			t.Errorf("%d bytes: got %d, %v", size, len(out), err)
		}
	}
	for limit, want := range map[int64]error{0: nil, int64(size): nil, int64(size) - 1: ErrTooLarge} {
		body, err := client.Open(t.Context(), Request{Path: "a"}, limit)
		if err != nil {
			t.Fatal(err)
		}
		if n, err := io.Copy(io.Discard, body); !errors.Is(err, want) || err == nil && n != int64(size) {
			t.Errorf("limit %d: %d bytes, %v", limit, n, err)
		}
		body.Close()
	}
}

// hangs answers with a header, or not even that, and then nothing until the client has gone.
func hangs(header bool) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if header {
			_, _ = io.WriteString(w, "{")
			w.(http.Flusher).Flush()
		}
		<-r.Context().Done()
	}
}

func TestTimeout(t *testing.T) {
	soon := func(o *Options) { o.Timeout = time.Second } // It includes the handshake.
	for _, header := range []bool{false, true} {
		client := serve(t, hangs(header), soon)
		if err := client.Read(t.Context(), "a", nil, nil); !errors.Is(err, context.DeadlineExceeded) || !strings.HasPrefix(err.Error(), "a: ") {
			t.Errorf("header %t: %v", header, err)
		}
	}
	if _, err := serve(t, hangs(false), soon).Open(t.Context(), Request{Path: "a"}, 0); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("a stream without a header: %v", err)
	}
	// A stream outlives the timeout, and ends with its context.
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second)
	defer cancel()
	body, err := serve(t, hangs(true), soon).Open(ctx, Request{Path: "a"}, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer body.Close()
	began := time.Now()
	if _, err := io.ReadAll(body); !errors.Is(err, context.DeadlineExceeded) || time.Since(began) < 2*time.Second {
		t.Errorf("after %s: %v", time.Since(began), err)
	}
}

// A snapshot arrives as the server compressed it.
func TestOpenDoesNotDecompress(t *testing.T) {
	client := serve(t, func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, r.Header.Get("Accept-Encoding")) })
	body, err := client.Open(t.Context(), Request{Path: "a"}, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer body.Close()
	if b, err := io.ReadAll(body); err != nil || string(b) != "identity" {
		t.Errorf("%q, %v", b, err)
	}
}

// recorder keeps every buffer that a body was read into.
type recorder struct {
	io.Reader
	buffers [][]byte
}

func (r *recorder) Read(p []byte) (int, error) {
	r.buffers = append(r.buffers, p)
	return r.Reader.Read(p)
}

func (r *recorder) Close() error { return nil }

func (r *recorder) RoundTrip(*http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: http.StatusOK, Body: r}, nil
}

func TestResponseBuffersAreWiped(t *testing.T) {
	secret := `{"root_token":"` + strings.Repeat("hvs.secret", 10_000) + `"}`
	broken := errors.New("broken")
	for name, c := range map[string]struct {
		body io.Reader
		want error
	}{
		"whole":     {strings.NewReader(secret), nil},
		"in pieces": {iotest.HalfReader(strings.NewReader(secret)), nil},
		"broken":    {io.MultiReader(strings.NewReader(secret), iotest.ErrReader(broken)), broken},
		"too large": {io.MultiReader(strings.NewReader(secret), strings.NewReader(strings.Repeat("a", maxResponse))), ErrTooLarge},
	} {
		body := &recorder{Reader: c.body}
		client := New(Options{Address: "https://127.0.0.1:1", Timeout: time.Minute})
		client.http.Transport = body
		var raw json.RawMessage
		if err := client.Read(t.Context(), "sys/init", nil, &raw); !errors.Is(err, c.want) || err == nil && string(raw) != secret {
			t.Errorf("%s: %d bytes, %v", name, len(raw), err)
		}
		if len(body.buffers) < 3 {
			t.Errorf("%s: read at once", name)
		}
		for _, b := range body.buffers {
			if bytes.Contains(b[:cap(b)], []byte("secret")) {
				t.Errorf("%s: a buffer holds the secret", name)
				break
			}
		}
	}
}

// A refused token is named as the cause, in the servers' different words for it.
func TestRefusedToken(t *testing.T) {
	for body, want := range map[string]string{
		`{"errors":["2 errors occurred:\n\t* permission denied\n\t* invalid token\n\n"]}`: "permission denied: the token has expired, was revoked or belongs to another cluster",
		`{"errors":["1 error occurred:\n\t* permission denied\n\n"]}`:                     "permission denied: the token's policies do not allow this, or it has expired",
		`{"errors":["permission denied"]}`:                                                "permission denied: the token's policies do not allow this, or it has expired",
		`{"errors":["1 error occurred:\n\t* request failed a quota\n\n"]}`:                "1 error occurred: * request failed a quota",
	} {
		client := serve(t, func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusForbidden)
			_, _ = io.WriteString(w, body)
		})
		if err := client.Read(t.Context(), "sys/audit", []byte("hvs.old"), nil); Reason(err) != want || hints.Render(err) != "sys/audit: HTTP status 403: "+want {
			t.Errorf("%s: %v", body, err)
		}
	}
}

func TestRetryLocationIsReportedAsARedirect(t *testing.T) {
	standby := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Location", httpclient.RetryLocation)
		if r.URL.Path == "/v1/older" {
			w.Header().Set("Location", "https://standby.invalid:try-again/")
		}
		w.WriteHeader(http.StatusTemporaryRedirect)
	}))
	defer standby.Close()
	own := New(Options{Address: standby.URL, Timeout: time.Minute})
	for _, client := range []*Client{own, Over(standby.Client().Transport, standby.URL, time.Minute)} {
		if err := client.Write(t.Context(), "older", nil, struct{}{}, nil); !NotForwarded(err) {
			t.Errorf("from an older node: got %v, want a redirect", err)
		}
		if err := client.Write(t.Context(), "secret/a", nil, struct{}{}, nil); !NotForwarded(err) {
			t.Errorf("got %v, want a redirect", err)
		}
	}
}
