package download

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/proxy/proxytest"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const archivePath = "/1.21.1/vault_1.21.1_linux_amd64.zip"

// skipPauses returns the pauses that the downloads of a test would have made.
func skipPauses(t *testing.T) *[]time.Duration {
	var pauses []time.Duration
	usual := backoff
	backoff = func(shortest, longest time.Duration, attempt int, response *http.Response) time.Duration {
		pauses = append(pauses, usual(shortest, longest, attempt, response))
		return 0
	}
	t.Cleanup(func() { backoff = usual })
	return &pauses
}

func shortenStalls(t *testing.T) {
	usual := stallTimeout
	stallTimeout = time.Second
	t.Cleanup(func() { stallTimeout = usual })
}

// respond takes headers as NAME=VALUE.
func respond(status int, headers ...string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		for _, header := range headers {
			name, value, _ := strings.Cut(header, "=")
			w.Header().Set(name, value)
		}
		w.WriteHeader(status)
	}
}

func TestFailuresThatPassAreTriedAgain(t *testing.T) {
	shortenStalls(t)
	begin := func(w http.ResponseWriter) {
		w.Header().Set("Content-Length", "100")
		fmt.Fprint(w, "begin")
		w.(http.Flusher).Flush()
	}
	for name, c := range map[string]struct {
		fail  http.HandlerFunc
		pause time.Duration
	}{
		"503":               {respond(503), time.Second},
		"429":               {respond(429, "Retry-After=7"), 7 * time.Second},
		"GitHub's 403":      {respond(403, "Retry-After=60"), time.Second},
		"429 for an hour":   {respond(429, "Retry-After=3600"), time.Minute},
		"no response":       {func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }, time.Second},
		"half the response": {func(w http.ResponseWriter, _ *http.Request) { begin(w) }, time.Second},
		"stalled": {func(w http.ResponseWriter, r *http.Request) {
			begin(w)
			<-r.Context().Done()
		}, time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			pauses := skipPauses(t)
			m := newMaker(t)
			m.vault(t, "1.21.1", zipOf(t, entry{"vault", "program"}))
			m.serve("/index.json", []byte(`{"versions": {"1.21.1": {}}}`))
			for _, path := range []string{"/index.json", archivePath} {
				succeed := m.files[path]
				var requests atomic.Int32
				m.handle(path, func(w http.ResponseWriter, r *http.Request) {
					if requests.Add(1) > 2 {
						succeed(w, r)
						return
					}
					c.fail(w, r)
				})
			}
			got, err := Resolve(t.Context(), m.request(t, "~> 1.21.0"))
			if err != nil || got.SHA256 != sumOf([]byte("program")) || !slices.Contains(*pauses, c.pause) {
				t.Errorf("got %+v, %v after the pauses %v", got, err, *pauses)
			}
		})
	}
}

func TestStalledStreamOfHTTP2IsTriedAgain(t *testing.T) {
	skipPauses(t)
	shortenStalls(t)
	var requests atomic.Int32
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, r.Proto)
		w.(http.Flusher).Flush()
		if requests.Add(1) == 1 {
			<-r.Context().Done()
		}
	}))
	server.EnableHTTP2 = true
	server.StartTLS()
	defer server.Close()
	got, err := must.Get(newClient(certtest.PEM(server.Certificate()))).get(t.Context(), server.URL, 100)
	if string(got) != "HTTP/2.0" || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
}

// cutting ends a response after some bytes.
type cutting struct{ http.ResponseWriter }

func (c cutting) Write(p []byte) (int, error) { return c.ResponseWriter.Write(p[:min(len(p), 10)]) }

func TestArchiveArrivesAlthoughEveryConnectionIsCut(t *testing.T) {
	skipPauses(t)
	m := newMaker(t)
	archive := zipOf(t, entry{"vault", "program"})
	m.vault(t, "1.21.1", archive)
	m.handle(archivePath, func(w http.ResponseWriter, r *http.Request) {
		http.ServeContent(cutting{w}, r, "", time.Time{}, bytes.NewReader(archive))
	})
	if _, err := Resolve(t.Context(), m.request(t, "1.21.1")); err != nil {
		t.Error(err)
	}
}

func TestLastFailureGetsItsOwnAdvice(t *testing.T) {
	for want, c := range map[string]struct {
		fail   http.HandlerFunc
		pauses int
	}{
		"in 6 attempts: 503 Service Unavailable\n  hint: run the command again later": {respond(503), 5},
		"your network's address; run the command again later":                         {respond(403, "X-Ratelimit-Remaining=0"), 5},
		"401 Unauthorized\n  hint: check the URL and the credentials":                 {respond(401), 0},
		"404 Not Found": {respond(404), 0},
	} {
		pauses := skipPauses(t)
		m := newMaker(t)
		m.handle("/index.json", c.fail)
		_, err := Resolve(t.Context(), m.request(t, "~> 1.21.0"))
		isTransfer := errors.As(err, new(TransferError))
		if !strings.Contains(hints.Render(err), want) || len(*pauses) != c.pauses || isTransfer == errors.Is(err, errNotFound) {
			t.Errorf("got %v after the pauses %v, want %q", err, *pauses, want)
		}
	}
}

func TestErrorsNameTheProxyOnce(t *testing.T) {
	pauses := skipPauses(t)
	m := newMaker(t)
	m.handle("/index.json", respond(http.StatusForbidden))
	r := m.request(t, "~> 1.21.0")
	r.Mirror = "https://example.com" // The mirror's certificate has this name.
	for want, through := range map[string]*url.URL{
		"refuses the connection to example.com:443": proxytest.Refusing(t, http.StatusForbidden),
		": 403 Forbidden": proxytest.Tunnel(t, m.Listener.Addr().String()),
	} {
		proxytest.SetEnvironment(t, "HTTPS_PROXY="+through.String())
		_, err := Resolve(t.Context(), r)
		got := hints.Render(err)
		if !strings.Contains(got, want) || strings.Count(got, through.Host) != 1 || strings.Contains(got, proxytest.Password) || len(*pauses) > 0 {
			t.Errorf("got %q after the pauses %v, want %q", got, *pauses, want)
		}
	}
}
