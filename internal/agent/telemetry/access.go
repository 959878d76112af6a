package telemetry

import (
	"cmp"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"

	"golang.org/x/crypto/bcrypt"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
)

// Access decides who reads more than the health checks, which stay open because health checkers have no credentials.
//
// A certificate of the operators' CA suffices. So do the credentials of the telemetry block, which are like basic_auth_users and
// client_ca_file in the web configuration of Prometheus' exporters. prometheus/exporter-toolkit is not used: it executes templates,
// cannot exempt paths, and costs every hostcheck command 2.8 MiB of memory.
type Access struct {
	// Operators is the path of the [node.OperatorSettings]. The file is absent without an operator block.
	Operators string
	// IsLoadBalancer is as in [Peers]. It may be nil.
	IsLoadBalancer func(netip.Addr) bool

	rules   atomic.Pointer[rules]
	hashing sync.Mutex // held while a password is hashed: one at a time
	waiting atomic.Int32
}

// rules are the restrictions of the telemetry block in node.hcl.
type rules struct {
	users     map[string][]byte // bcrypt hashes
	clientCAs *x509.CertPool
	known     sync.Map // user → SHA-256 of the last correct password
}

const (
	// maxBcryptCost takes about a second of CPU time for one password. A higher cost would be a denial of service by configuration.
	maxBcryptCost = 14
	// maxWaiting is how many requests may wait for a password to be hashed.
	maxWaiting = 8
	// nobody is the hash to compare with for an unknown user, so that the response time does not reveal which users exist. It has the
	// cost that htpasswd and the documentation suggest.
	nobody = "$2a$10$0tZqMNIP9JH0u7p042tPJeUcMCYX2l8dKPs/zyn/s98iSbfs4cU0e"
)

// Set replaces the users with their bcrypt hashes, and the CA certificates of clients (PEM). An empty one is not required; if both are
// set, a client needs both. The error joins all mistakes and contains no hash. It fails closed: a user with an invalid hash is
// refused, and so is every client certificate if clientCAs is invalid.
func (a *Access) Set(users map[string]string, clientCAs string) error {
	r := &rules{users: map[string][]byte{}}
	var mistakes []error
	for _, name := range slices.Sorted(maps.Keys(users)) {
		r.users[name] = nil
		cost, err := bcrypt.Cost([]byte(users[name]))
		switch {
		case err != nil:
			mistakes = append(mistakes, fmt.Errorf("basic_auth: %q: not a bcrypt hash", name))
		case cost > maxBcryptCost:
			mistakes = append(mistakes, fmt.Errorf("basic_auth: %q: bcrypt cost %d exceeds the maximum of %d", name, cost, maxBcryptCost))
		default:
			r.users[name] = []byte(users[name])
		}
	}
	if clientCAs != "" {
		r.clientCAs = certificates.Pool([]byte(clientCAs))
		if _, err := certificates.Parse([]byte(clientCAs)); err != nil {
			mistakes = append(mistakes, fmt.Errorf("client_ca: %w", err))
		}
	}
	a.rules.Store(r)
	return errors.Join(mistakes...)
}

// telemetryRules is empty until configure has succeeded.
func (a *Access) telemetryRules() *rules {
	return cmp.Or(a.rules.Load(), &rules{})
}

func (r *rules) namesCredentials() bool { return r.clientCAs != nil || len(r.users) > 0 }

// TLS returns a configuration that requests a client certificate while the node has a CA for one. The handshake accepts any
// certificate, so that a refused client can read the reason and the health checks.
func (a *Access) TLS(config *tls.Config) *tls.Config {
	if config == nil {
		return nil
	}
	config = config.Clone()
	base := config.Clone()
	config.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		cas := a.acceptedCAs()
		// Some health checkers cannot answer a request for a certificate.
		if cas == nil || isFrom(a.IsLoadBalancer, hello.Conn.RemoteAddr().String(), hello.Conn.LocalAddr()) {
			return nil, nil // use config unchanged
		}
		mutual := base.Clone()
		mutual.ClientAuth = tls.RequestClientCert
		mutual.ClientCAs = cas // A client with several certificates chooses by these.
		return mutual, nil
	}
	return config
}

// acceptedCAs returns nil if the node accepts no certificate.
func (a *Access) acceptedCAs() *x509.CertPool {
	clientCAs := a.telemetryRules().clientCAs
	settings, err := a.operatorSettings()
	if err != nil {
		return clientCAs
	}
	all := cmp.Or(clientCAs, x509.NewCertPool()).Clone()
	all.AppendCertsFromPEM([]byte(settings.CA))
	return all
}

// canAuthenticate reports whether any credential could open the pages for a request.
func (a *Access) canAuthenticate(r *http.Request) bool {
	_, err := a.operatorSettings()
	hasOperators := !errors.Is(err, fs.ErrNotExist)
	return a.telemetryRules().namesCredentials() || hasOperators && r.TLS != nil
}

// guardServer protects what the server itself shows only to a client with a token. A nil Access allows every request.
func (a *Access) guardServer(next http.Handler) http.Handler {
	return a.guard(next, func(*http.Request) bool { return true })
}

// guardAgent protects the agent's own pages. A node that cannot check any credential shows them to firewall.monitoring, because
// they are the only way to learn why it keeps its server down, and what a rollout has to replace.
func (a *Access) guardAgent(next http.Handler) http.Handler {
	return a.guard(next, a.canAuthenticate)
}

func (a *Access) guard(next http.Handler, needsCredential func(*http.Request) bool) http.Handler {
	if a == nil {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if comesFrom(a.IsLoadBalancer, r) {
			refuseLoadBalancer(w)
			return
		}
		if !needsCredential(r) || a.admit(w, r) {
			next.ServeHTTP(w, r)
		}
	})
}

// admit reports whether a request has a valid credential. If it has none, admit writes the response.
func (a *Access) admit(w http.ResponseWriter, r *http.Request) bool {
	var chain []*x509.Certificate
	if r.TLS != nil {
		chain = r.TLS.PeerCertificates
	}
	notOperator := a.checkOperator(chain)
	if notOperator == nil {
		return true
	}
	rules := a.telemetryRules()
	lacksCertificate := rules.clientCAs != nil && !isIssuedBy(rules.clientCAs, chain)
	if lacksCertificate || !rules.namesCredentials() {
		http.Error(w, fmt.Sprintf("client certificate required (see imagebuild help metrics-access): %v", hints.Render(notOperator)), http.StatusForbidden)
		return false
	}
	return len(rules.users) == 0 || a.admitUser(w, r, rules)
}

func isIssuedBy(cas *x509.CertPool, chain []*x509.Certificate) bool {
	if len(chain) == 0 {
		return false
	}
	intermediates := x509.NewCertPool()
	for _, c := range chain[1:] {
		intermediates.AddCert(c)
	}
	_, err := chain[0].Verify(x509.VerifyOptions{Roots: cas, Intermediates: intermediates, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}})
	return err == nil
}

func (a *Access) admitUser(w http.ResponseWriter, r *http.Request, rules *rules) bool {
	user, password, _ := r.BasicAuth()
	ok, busy := a.authenticate(rules, user, password)
	switch {
	case busy:
		w.Header().Set("Retry-After", "1")
		http.Error(w, "too many login attempts, retry later", http.StatusServiceUnavailable)
	case !ok:
		w.Header().Set("WWW-Authenticate", `Basic realm="strongroom", charset="UTF-8"`)
		http.Error(w, http.StatusText(http.StatusUnauthorized), http.StatusUnauthorized)
	}
	return ok
}

// authenticate checks a password. A correct one is cached, so that not every scrape costs a bcrypt; others are hashed one at a time, so
// that guessing passwords uses at most one CPU.
func (a *Access) authenticate(rules *rules, user, password string) (ok, busy bool) {
	if password == "" {
		return false, false
	}
	seen := sha256.Sum256([]byte(password))
	if was, remembered := rules.known.Load(user); remembered && was == seen {
		return true, false
	}
	defer a.waiting.Add(-1)
	if a.waiting.Add(1) > maxWaiting {
		return false, true
	}
	hash, exists := rules.users[user]
	if !exists {
		hash = []byte(nobody)
	}
	a.hashing.Lock()
	err := bcrypt.CompareHashAndPassword(hash, []byte(password))
	a.hashing.Unlock()
	if err != nil || !exists {
		return false, false
	}
	rules.known.Store(user, seen)
	return true, false
}
