package nodetest

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// Issuer plays a member for a node with issuer "cluster". Unlike a real server, it can be made to issue anything.
type Issuer struct {
	URL  string
	Port int

	mu     sync.Mutex
	habits Habits
}

// IssuerAsMember is a list of members with which a node finds an [Issuer] at the port of its API.
const IssuerAsMember = `[{"host": "127.0.0.1"}]`

// Habits say how an [Issuer] responds.
type Habits struct {
	Sealed  bool
	Silent  bool         // it never responds
	CA      *certtest.CA // nil: the intermediate is not signed
	Valid   certtest.Validity
	Change  func(*x509.Certificate)                          // may be nil
	Refuses func(role string, client *x509.Certificate) bool // a login; may be nil
}

// NewIssuer starts a sealed server on loopback, with a certificate of the root.
func NewIssuer(t testing.TB, root *certtest.CA) *Issuer {
	i := &Issuer{habits: Habits{Sealed: true}}
	server := httptest.NewUnstartedServer(http.HandlerFunc(i.serve))
	pair := must.Get(tls.X509KeyPair(root.Issue(certtest.Today(), "127.0.0.1")))
	server.TLS = &tls.Config{Certificates: []tls.Certificate{pair}, ClientAuth: tls.RequireAnyClientCert}
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	t.Cleanup(server.Close)
	i.URL = server.URL
	i.Port = server.Listener.Addr().(*net.TCPAddr).Port
	return i
}

// Set replaces the habits.
func (i *Issuer) Set(h Habits) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.habits = h
}

func (i *Issuer) serve(w http.ResponseWriter, r *http.Request) {
	i.mu.Lock()
	h := i.habits
	i.mu.Unlock()
	if h.Silent {
		<-r.Context().Done()
		return
	}
	status, body := h.respond(r)
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // The client may have gone.
}

func (h Habits) respond(r *http.Request) (status int, body any) {
	type object = map[string]any
	var request struct{ Name, CSR string }
	_ = json.NewDecoder(r.Body).Decode(&request) // A GET has no body.
	isLogin := strings.HasSuffix(r.URL.Path, "/login")
	switch {
	case r.Method == http.MethodGet:
		return http.StatusOK, object{"sealed": h.Sealed}
	case isLogin && h.Refuses != nil && h.Refuses(request.Name, r.TLS.PeerCertificates[0]):
		return http.StatusBadRequest, object{"errors": []string{"failed to match all constraints"}}
	case isLogin:
		return http.StatusOK, object{"auth": object{"client_token": "token"}}
	case h.CA == nil:
		return http.StatusInternalServerError, object{"errors": []string{"no default issuer currently configured"}}
	}
	var changes []func(*x509.Certificate)
	if h.Change != nil {
		changes = append(changes, h.Change)
	}
	cert := h.CA.SignRequest([]byte(request.CSR), h.Valid, changes...)
	return http.StatusOK, object{"data": object{"certificate": string(cert), "ca_chain": []string{string(h.CA.PEM)}}}
}
