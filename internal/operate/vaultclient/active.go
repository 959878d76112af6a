package vaultclient

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/proxy"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/vault"
)

const (
	requestTimeout = 30 * time.Second
	// sideTimeout bounds a request to an address that the operator has not named, which a firewall may drop.
	sideTimeout = 5 * time.Second
	// maxDials is how often a load balancer is asked for another node in one round, and maxFailures how many of those connections may fail.
	maxDials, maxFailures = 32, 3
)

// Server is one connection to one node. A load balancer that passes TLS through chooses the node for each connection, so all requests reach the same
// node for as long as the connection lasts.
type Server struct {
	*vault.Client
	Address   string
	transport *http.Transport
	Found     vault.Health // when the connection was made
}

// WithTimeout returns a client on the same connection with another timeout for each request.
func (s *Server) WithTimeout(timeout time.Duration) *vault.Client {
	return vault.Over(s.transport, s.Address, timeout)
}

// Close closes the connection.
func (s *Server) Close() { s.transport.CloseIdleConnections() }

// Finder finds the active node, since a standby does not forward an upload.
type Finder struct {
	address     *url.URL
	template    *http.Transport
	unreachable sync.Map // the addresses of active nodes that could not be reached directly, with the error
}

// NewFinder returns a finder for the address and the transport of a [Connection]. The transport may be nil.
func NewFinder(address string, template *http.Transport) (*Finder, error) {
	u, err := url.Parse(address)
	if err != nil || u.Host == "" || u.Scheme != "https" && u.Scheme != "http" {
		return nil, hints.With(fmt.Errorf("invalid address of the cluster: %q", address), "set VAULT_ADDR to https://HOST:8200")
	}
	if template == nil {
		template = &http.Transport{}
	}
	return &Finder{address: u, template: template}, nil
}

// Host returns the host of the cluster's address.
func (f *Finder) Host() string { return f.address.Hostname() }

// Transport returns a transport with one connection to a host of the cluster. The caller closes its idle connections.
func (f *Finder) Transport(host string) *http.Transport {
	name := Connection{Address: f.address.String(), Transport: f.template}.Name()
	t := transportTo(f.template, host, name)
	t.TLSClientConfig.ServerName = name
	hasOwnName := host != f.Host() && net.ParseIP(host) == nil
	if hasOwnName {
		t.TLSClientConfig.ServerName = host // A proxy may choose the node by this name.
	}
	t.DisableKeepAlives = false
	t.MaxConnsPerHost = 1
	t.MaxIdleConnsPerHost = 1
	t.IdleConnTimeout = 0
	t.ResponseHeaderTimeout = 0
	t.WriteBufferSize = 64 << 10
	return t
}

func (f *Finder) dial(ctx context.Context, address *url.URL) (_ *Server, err error) {
	s := &Server{Address: address.String(), transport: f.Transport(address.Hostname())}
	s.Client = vault.Over(s.transport, s.Address, requestTimeout)
	if s.Found, err = s.Health(ctx); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// HealthAt asks one node, at an address that the cluster has named.
func (f *Finder) HealthAt(ctx context.Context, address string) (vault.Health, error) {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != f.address.Scheme {
		return vault.Health{}, fmt.Errorf("%q is not a usable address", address)
	}
	ctx, cancel := context.WithTimeout(ctx, sideTimeout)
	defer cancel()
	s, err := f.dial(ctx, u)
	if err != nil {
		return vault.Health{}, err
	}
	s.Close()
	return s.Found, nil
}

// standbyError means that only standbys were reached, which can change at any moment.
type standbyError struct{ error }

func (e standbyError) Unwrap() error { return e.error }

// Await repeats Find for as long as only standbys respond. A cluster that is known by its id has responded before, so it is awaited after any error.
func (f *Finder) Await(ctx context.Context, clusterID string, limit time.Duration) (*Server, error) {
	end := time.Now().Add(limit)
	for range wait.Every(time.Second).Attempts(ctx) {
		s, err := f.Find(ctx, clusterID)
		_, standby := errors.AsType[standbyError](err)
		if err == nil || !standby && clusterID == "" || time.Now().After(end) {
			return s, err
		}
	}
	return nil, context.Cause(ctx)
}

// Find connects to the active node of the cluster with an id; empty: of any cluster. It follows a standby's reference to the active node. If that
// address cannot be reached, it connects again until the load balancer chooses the active node.
func (f *Finder) Find(ctx context.Context, clusterID string) (*Server, error) {
	var standby, unusable, failed error // from the most to the least helpful
	for dials, failures := 0, 0; dials < maxDials && failures < maxFailures && ctx.Err() == nil; dials++ {
		s, err := f.dial(ctx, f.address)
		if err != nil {
			failures++
			failed = hints.With(fmt.Errorf("cannot reach %s: %w", f.address, err), reachHint(err))
			continue
		}
		if err := usable(s, clusterID); err != nil {
			s.Close()
			unusable = err
			continue
		}
		if !s.Found.Standby {
			return s, nil
		}
		active, err := f.follow(ctx, s)
		s.Close()
		if err == nil {
			return active, nil
		}
		standby = standbyError{hints.With(fmt.Errorf("only standbys respond at %s: %w", f.address, err),
			"set VAULT_ADDR to the active node, or let the load balancer send new connections to it")}
	}
	return nil, cmp.Or(context.Cause(ctx), standby, unusable, failed)
}

func reachHint(err error) string {
	if proxy.IsNamedIn(err) {
		return "" // The proxy's refusal has its own hint.
	}
	if vault.TurnedAway(err) {
		return "if the listener requires a client certificate, set VAULT_CLIENT_CERT and VAULT_CLIENT_KEY; " +
			"if it admits only proxies, set VAULT_ADDR to one of them"
	}
	return "check that this machine is among the node's firewall.api_clients; for a cluster without a directory, check VAULT_ADDR and VAULT_CACERT"
}

// usable returns an error unless a server is an unsealed member of the cluster.
func usable(s *Server, clusterID string) error {
	switch h := s.Found; {
	case !h.Initialized:
		return hints.With(fmt.Errorf("the server at %s is not initialised", s.Address), "run vault operator init, and put its root token into VAULT_TOKEN: see imagebuild help restore-by-hand")
	case h.Sealed:
		return hints.With(fmt.Errorf("the server at %s is sealed", s.Address),
			"unseal it; if an earlier run has restored the backup, restart all machines of the cluster and use the unseal keys of the backup's cluster")
	case clusterID != "" && h.ClusterID != clusterID:
		return fmt.Errorf("the server at %s belongs to the cluster %s, not to %s", s.Address, h.ClusterID, clusterID)
	}
	return nil
}

// follow connects to the active node that a standby names.
func (f *Finder) follow(ctx context.Context, standby *Server) (active *Server, err error) {
	leader, err := standby.Leader(ctx)
	if err != nil {
		return nil, err
	}
	u, err := url.Parse(leader.Address)
	if err != nil || u.Scheme != f.address.Scheme {
		return nil, fmt.Errorf("they name no usable active node (%q)", leader.Address)
	}
	if err, known := f.unreachable.Load(leader.Address); known {
		return nil, err.(error)
	}
	ctx, cancel := context.WithTimeout(ctx, sideTimeout)
	defer cancel()
	active, err = f.dial(ctx, u)
	if err != nil {
		err = fmt.Errorf("the active node %s cannot be reached: %w", leader.Address, err)
		if ctx.Err() != nil { // other failures cost no time, and may pass
			f.unreachable.Store(leader.Address, err)
		}
		return nil, err
	}
	if err = usable(active, standby.Found.ClusterID); err == nil && active.Found.Standby {
		err = fmt.Errorf("the server at %s is not active", leader.Address)
	}
	if err != nil {
		active.Close()
		return nil, err
	}
	return active, nil
}
