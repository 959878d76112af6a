package fetch

import (
	"context"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/base/fetch/fetchtest"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
)

func TestFetcherGet(t *testing.T) {
	const url, address = "https://config.example/node?token=hush", "192.0.2.1:443"
	document := func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "document") }
	cases := map[string]struct {
		handler  func(attempt int) http.HandlerFunc // nil: document
		cert     string                             // its name; "": the right one
		from     time.Duration                      // when the certificate begins to be valid, from now
		until    time.Duration
		foreign  bool // the certificate is of another CA
		want     string
		wantErr  string
		attempts int // at least
		most     int
	}{
		"success":             {want: "document", attempts: 1, most: 1},
		"another name":        {cert: "other.example", wantErr: "untrusted server certificate: x509: certificate is valid for other.example, not config.example", attempts: 1, most: 1},
		"another CA":          {foreign: true, wantErr: "untrusted server certificate", attempts: 1, most: 1},
		"expired":             {until: -time.Minute, wantErr: "untrusted server certificate: x509: certificate has expired", attempts: 1, most: 1},
		"clock put right":     {from: 8 * time.Second, want: "document", attempts: 4},
		"clock stays behind":  {from: time.Hour, wantErr: "this node's clock is at 2000-01-01T00:00:", attempts: 5},
		"temporary 5xx":       {handler: statuses(500, 503, 429), want: "document", attempts: 4, most: 4},
		"permanent 5xx":       {handler: always(502), wantErr: "timed out: HTTP status 502 Bad Gateway", attempts: 5},
		"404":                 {handler: always(404), wantErr: "HTTP status 404 Not Found", attempts: 1, most: 1},
		"empty":               {handler: always(204), wantErr: "HTTP status 204", attempts: 1, most: 1},
		"redirect":            {handler: redirect, wantErr: "redirects are not followed", attempts: 1, most: 1},
		"too long":            {handler: huge, wantErr: "the response is larger than 100 bytes", attempts: 1, most: 1},
		"compressed":          {handler: compressed, want: "\x1f\x8b", attempts: 1, most: 1},
		"hangs":               {handler: hangs, wantErr: "timed out: no response within 5s", attempts: 3},
		"drips":               {handler: drips, wantErr: "timed out: incomplete response: no response within 5s", attempts: 3},
		"hangs up, then well": {handler: breaks, want: "document", attempts: 2, most: 2},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				if c.cert == "" {
					c.cert = "config.example"
				}
				if c.until == 0 {
					c.until = 24 * time.Hour
				}
				begin := time.Now()
				if c.from == 0 {
					c.from = -time.Hour
				}
				cert, key, roots := certtest.SelfSigned(t, begin.Add(c.from), begin.Add(c.until), c.cert)
				if c.foreign {
					_, _, roots = certtest.SelfSigned(t, begin, begin.Add(time.Hour), "config.example")
				}
				net := fetchtest.NewWire()
				var requests atomic.Int32
				net.HTTPS(t, address, cert, key, func(w http.ResponseWriter, r *http.Request) {
					attempt := int(requests.Add(1))
					if r.Host != "config.example" || r.URL.RequestURI() != "/node?token=hush" {
						t.Errorf("request to %s for %s", r.Host, r.URL)
					}
					if c.handler != nil {
						if h := c.handler(attempt); h != nil {
							h(w, r)
							return
						}
					}
					document(w, r)
				})
				f := Fetcher{Lookup: fetchtest.Lookup("config.example", "192.0.2.1"), Dial: net.Dial}
				body, err := f.Get(t.Context(), url, roots, 100)
				if string(body) != c.want {
					t.Errorf("got %q, want %q", body, c.want)
				}
				switch {
				case c.wantErr == "" && err != nil, c.wantErr != "" && (err == nil || !strings.Contains(hints.Render(err), c.wantErr)):
					t.Errorf("got error %v, want one with %q", err, c.wantErr)
				case err != nil && (strings.Contains(hints.Render(err), "hush") || !strings.HasPrefix(err.Error(), "cannot fetch https://config.example/node?…: ")):
					t.Errorf("error %q contains the query, or not the URL", err)
				}
				if n := net.Dials(); n < c.attempts || c.most > 0 && n > c.most {
					t.Errorf("%d attempts, want from %d to %d", n, c.attempts, c.most)
				}
				if took := time.Since(begin); took > 30*time.Second {
					t.Errorf("took %v", took)
				}
			})
		})
	}
}

func statuses(list ...int) func(int) http.HandlerFunc {
	return func(attempt int) http.HandlerFunc {
		if attempt > len(list) {
			return nil
		}
		return func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(list[attempt-1])
			fmt.Fprint(w, strings.Repeat("sorry ", 1000))
		}
	}
}

func always(status int) func(int) http.HandlerFunc {
	return func(int) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }
	}
}

func redirect(int) http.HandlerFunc { return fetchtest.Redirect }

func huge(int) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		for range 1 << 10 {
			if _, err := io.WriteString(w, strings.Repeat("x", 1<<10)); err != nil {
				return
			}
		}
	}
}

func compressed(int) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Accept-Encoding") != "" {
			w.WriteHeader(http.StatusTeapot)
		}
		w.Header().Set("Content-Encoding", "gzip")
		fmt.Fprint(w, "\x1f\x8b")
	}
}

func hangs(int) http.HandlerFunc {
	return func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }
}

func drips(int) http.HandlerFunc { return fetchtest.Drips }

func breaks(attempt int) http.HandlerFunc {
	if attempt > 1 {
		return nil
	}
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Length", "90")
		_, _ = io.WriteString(w, "half a docu")
		panic(http.ErrAbortHandler)
	}
}

// Without a response from the network Get ends after its timeout.
func TestFetchEnds(t *testing.T) {
	for name, prepare := range map[string]func(*fetchtest.Wire){
		"refused":   func(*fetchtest.Wire) {},
		"silent":    func(w *fetchtest.Wire) { w.Silent("192.0.2.1:443"); w.Silent("[2001:db8::1]:443") },
		"swallowed": func(w *fetchtest.Wire) { w.Swallowed("192.0.2.1:443"); w.Swallowed("[2001:db8::1]:443") },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				net, begin := fetchtest.NewWire(), time.Now()
				prepare(net)
				var retries int
				f := Fetcher{Lookup: fetchtest.Lookup("config.example", "2001:db8::1", "192.0.2.1"), Dial: net.Dial, OnRetry: func(error) { retries++ }}
				_, err := f.Get(t.Context(), "https://config.example/", x509.NewCertPool(), 100)
				if err == nil || !strings.Contains(err.Error(), "timed out: ") {
					t.Errorf("got error %v", err)
				}
				if took := time.Since(begin); took > 30*time.Second || took < 20*time.Second {
					t.Errorf("took %v", took)
				}
				if retries < 4 {
					t.Errorf("%d retries", retries)
				}
			})
		})
	}
}

// An address that drops packets leaves time for the next one.
func TestFetchTriesEveryAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cert, key, roots := certtest.SelfSigned(t, time.Now(), time.Now().Add(time.Hour), "config.example")
		net := fetchtest.NewWire()
		net.Swallowed("[2001:db8::1]:8443")
		net.HTTPS(t, "192.0.2.1:8443", cert, key, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "document") })
		var admitted []netip.Addr
		restored := 0
		f := Fetcher{
			Lookup: fetchtest.Lookup("config.example", "2001:db8::1", "192.0.2.1"), Dial: net.Dial,
			Allow: func(a []netip.Addr) (func() error, error) {
				admitted = a
				return func() error { restored++; return nil }, nil
			},
		}
		body, err := f.Get(t.Context(), "https://config.example:8443/", roots, 100)
		if err != nil || string(body) != "document" {
			t.Errorf("got %q, %v", body, err)
		}
		want := []netip.Addr{netip.MustParseAddr("2001:db8::1"), netip.MustParseAddr("192.0.2.1")}
		if !slices.Equal(admitted, want) || restored != 1 {
			t.Errorf("the firewall admitted %v and was closed %d times", admitted, restored)
		}
	})
}

func TestFetchIsInterrupted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		net := fetchtest.NewWire()
		net.Silent("192.0.2.1:443")
		time.AfterFunc(2*time.Second, cancel)
		begin := time.Now()
		_, err := Fetcher{Dial: net.Dial}.Get(ctx, "https://192.0.2.1/", x509.NewCertPool(), 100)
		if err == nil || time.Since(begin) != 2*time.Second {
			t.Errorf("error %v after %v", err, time.Since(begin))
		}
	})
}

func TestFetchRefusesURLs(t *testing.T) {
	for rawURL, want := range map[string]string{
		"http://config.example/node":          "the scheme is not https",
		"https://user:hush@config.example/":   "a user name or password is not allowed",
		"https:///node":                       "missing host",
		"https://config.example/#hush":        "a fragment (#) is not allowed",
		"config.example":                      "the scheme is not https",
		"https://config.example/%zz?hush":     "invalid URL",
		"ftp://user:hush@config.example/hush": "the scheme is not https",
	} {
		_, err := Fetcher{}.Get(t.Context(), rawURL, x509.NewCertPool(), 100)
		if err == nil || !strings.Contains(hints.Render(err), want) || rawURL[:4] != "ftp:" && strings.Contains(hints.Render(err), "hush") || strings.Contains(hints.Render(err), "user:") {
			t.Errorf("%s: got error %v, want one with %q", rawURL, err, want)
		}
	}
	if _, err := (Fetcher{}).Get(t.Context(), "https://config.example/", nil, 100); err == nil || !strings.Contains(err.Error(), "no CA certificate") {
		t.Errorf("without roots: %v", err)
	}
}

// Proxies of the environment are ignored. This test uses real sockets.
func TestFetchIgnoresProxies(t *testing.T) {
	for _, name := range []string{"HTTPS_PROXY", "https_proxy", "ALL_PROXY"} {
		t.Setenv(name, "http://127.0.0.1:1")
	}
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "document") }))
	defer server.Close()
	roots := x509.NewCertPool()
	roots.AddCert(server.Certificate())
	body, err := Fetcher{}.Get(t.Context(), server.URL, roots, 100)
	if err != nil || string(body) != "document" {
		t.Errorf("got %q, %v", body, err)
	}
	plain := httptest.NewServer(http.NotFoundHandler())
	defer plain.Close()
	if _, err := (Fetcher{}).Get(t.Context(), "https"+strings.TrimPrefix(plain.URL, "http"), roots, 100); err == nil || !strings.Contains(err.Error(), "does not use TLS") {
		t.Errorf("plain HTTP: %v", err)
	}
}
