package host_test

import (
	"crypto/tls"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
)

func TestTroubleOfAListenerIsNotRemembered(t *testing.T) {
	ca := certtest.NewCA(t, certtest.Today())
	pair := func(valid certtest.Validity) tls.Certificate {
		pair, err := tls.X509KeyPair(ca.Issue(valid, "node.example"))
		if err != nil {
			t.Fatal(err)
		}
		return pair
	}
	good, expired := pair(certtest.Today()), pair(certtest.Validity{From: time.Now().Add(-2 * time.Hour), Until: time.Now().Add(-time.Hour)})
	for _, trouble := range []string{"slow response", "closed connections", "expired certificate"} {
		t.Run(trouble, func(t *testing.T) {
			var over atomic.Bool
			server := httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				if trouble == "slow response" && !over.Load() {
					<-r.Context().Done()
				}
			}))
			server.Config.ErrorLog = log.New(io.Discard, "", 0)
			server.TLS = &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
				if trouble == "closed connections" && !over.Load() {
					hello.Conn.Close()
				}
				if trouble == "expired certificate" && !over.Load() {
					return &tls.Config{Certificates: []tls.Certificate{expired}}, nil
				}
				return &tls.Config{Certificates: []tls.Certificate{good}}, nil
			}}
			server.StartTLS()
			defer server.Close()
			memory := &host.Memory{}
			run := func() (seen host.TLSListener, fine bool) {
				h, err := host.Live(host.LiveOptions{Root: t.TempDir(), Memory: memory})
				if err != nil {
					t.Fatal(err)
				}
				defer h.Close()
				if seen, err = h.TLSListener(t.Context(), server.Listener.Addr().String(), ""); err != nil {
					t.Fatal(err)
				}
				return seen, seen.Health.Status == http.StatusOK && seen.Certificate.NotAfter.After(seen.Checked)
			}
			if seen, fine := run(); fine {
				t.Fatalf("the trouble is not seen: %+v", seen)
			}
			over.Store(true)
			second, fine := run()
			if !fine {
				t.Errorf("the trouble is remembered: %+v", second)
			}
			if third, _ := run(); !third.Checked.Equal(second.Checked) {
				t.Error("a good response is not remembered")
			}
		})
	}
}

func TestExpiredCAIsNotTheSameAsUntrusted(t *testing.T) {
	from := time.Now().Add(-48 * time.Hour)
	ca := certtest.NewCA(t, certtest.Validity{From: from, Until: time.Now().Add(-time.Hour)})
	address, h := serve(t, ca, certtest.Validity{From: from, Until: time.Now().Add(time.Hour)}, &tls.Config{})
	if seen, err := h.TLSListener(t.Context(), address, "/ca.crt"); err != nil || seen.Untrusted != "" || seen.IssuerOutdated == "" {
		t.Errorf("%+v, %v", seen, err)
	}
}

func TestHangingUpIsNotARefusal(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			conn.Close()
		}
	}()
	seen, err := liveWith(t, nil).TLSListener(t.Context(), listener.Addr().String(), "")
	if err != nil || seen.HungUp == "" || seen.SpeaksTLS() {
		t.Errorf("a listener that hangs up: %+v, %v", seen, err)
	}
	address, h := serve(t, certtest.NewCA(t, certtest.Today()), certtest.Today(), &tls.Config{MinVersion: tls.VersionTLS13})
	if seen, err := h.TLSListener(t.Context(), address, ""); err != nil || seen.HungUp != "" || !seen.SpeaksTLS() {
		t.Errorf("a listener that refuses old versions: %+v, %v", seen, err)
	}
}

func TestTheEndOfAnIntermediateCAIsSeen(t *testing.T) {
	valid := certtest.Validity{From: time.Now().Add(-48 * time.Hour), Until: time.Now().Add(-time.Hour)}
	issuer := certtest.NewCA(t, certtest.Today()).Intermediate(valid)
	leaf, key := issuer.Issue(certtest.Today(), "node.example")
	chain, err := tls.X509KeyPair(append(leaf, issuer.PEM...), key)
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.Config.ErrorLog, server.TLS = log.New(io.Discard, "", 0), &tls.Config{Certificates: []tls.Certificate{chain}}
	server.StartTLS()
	defer server.Close()
	seen, err := liveWith(t, nil).TLSListener(t.Context(), server.Listener.Addr().String(), "")
	if err != nil || seen.Certificate.IssuerNotAfter.Unix() != valid.Until.Unix() {
		t.Errorf("%+v, %v", seen.Certificate, err)
	}
}
