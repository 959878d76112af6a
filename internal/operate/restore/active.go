package restore

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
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

// server is one connection to one node. A load balancer that passes TLS through chooses the node for each connection, so all requests reach the same
// node for as long as the connection lasts.
type server struct {
	*vault.Client
	address   string
	transport *http.Transport
	health    vault.Health // when the connection was made
}

func (s *server) close() { s.transport.CloseIdleConnections() }

// finder finds the active node, since a standby does not forward an upload.
type finder struct {
	address     *url.URL
	template    *http.Transport
	unreachable sync.Map // the addresses of active nodes that could not be reached directly, with the error
}

func newFinder(address string, template *http.Transport) (*finder, error) {
	u, err := url.Parse(address)
	if err != nil || u.Host == "" || u.Scheme != "https" && u.Scheme != "http" {
		return nil, hints.With(fmt.Errorf("invalid address of the cluster: %q", address), "set VAULT_ADDR to https://HOST:8200")
	}
	if template == nil {
		template = &http.Transport{}
	}
	return &finder{address: u, template: template}, nil
}

// transport returns a transport with one connection. It uses HTTP/1.1, because the window of HTTP/2 would limit the upload over a long distance.
func (f *finder) transport(serverName string) *http.Transport {
	t := f.template.Clone()
	if t.TLSClientConfig == nil {
		t.TLSClientConfig = &tls.Config{MinVersion: tls.VersionTLS12}
	}
	t.TLSClientConfig.ServerName, t.TLSClientConfig.NextProtos = serverName, nil
	t.Protocols, t.TLSNextProto = new(http.Protocols), nil
	t.Protocols.SetHTTP1(true)
	t.DisableKeepAlives, t.MaxConnsPerHost, t.MaxIdleConnsPerHost, t.IdleConnTimeout, t.ResponseHeaderTimeout = false, 1, 1, 0, 0
	t.WriteBufferSize = 64 << 10
	return t
}

// name is what the certificate at the operator's address must be valid for.
func (f *finder) name() string {
	if c := f.template.TLSClientConfig; c != nil && c.ServerName != "" {
		return c.ServerName
	}
	return f.address.Hostname()
}

// withEitherName calls try with the name of a node. If its certificate lacks that name, all nodes may share one with the name of the cluster.
func (f *finder) withEitherName(host string, try func(serverName string) error) error {
	err := try(host)
	if _, wrong := errors.AsType[x509.HostnameError](err); wrong {
		return try(f.name())
	}
	return err
}

func (f *finder) dial(ctx context.Context, address, serverName string) (_ *server, err error) {
	s := &server{address: address, transport: f.transport(serverName)}
	s.Client = vault.Over(s.transport, address, requestTimeout)
	if s.health, err = s.Health(ctx); err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

// standbyError means that only standbys were reached, which can change at any moment.
type standbyError struct{ error }

func (e standbyError) Unwrap() error { return e.error }

// await repeats find for as long as only standbys respond. A cluster that is known by its id has responded before, so it is awaited after any error.
func (f *finder) await(ctx context.Context, clusterID string, limit time.Duration) (*server, error) {
	end := time.Now().Add(limit)
	for range wait.Every(time.Second).Attempts(ctx) {
		s, err := f.find(ctx, clusterID)
		_, standby := errors.AsType[standbyError](err)
		if err == nil || !standby && clusterID == "" || time.Now().After(end) {
			return s, err
		}
	}
	return nil, context.Cause(ctx)
}

// find connects to the active node of the cluster with an id; empty: of any cluster. It follows a standby's reference to the active node. If that
// address cannot be reached, it connects again until the load balancer chooses the active node.
func (f *finder) find(ctx context.Context, clusterID string) (*server, error) {
	var standby, unusable, failed error // from the most to the least helpful
	for dials, failures := 0, 0; dials < maxDials && failures < maxFailures && ctx.Err() == nil; dials++ {
		s, err := f.dial(ctx, f.address.String(), f.name())
		if err != nil {
			failures++
			failed = hints.With(fmt.Errorf("cannot reach %s: %w", f.address, err), reachHint(err))
			continue
		}
		if err := usable(s, clusterID); err != nil {
			s.close()
			unusable = err
			continue
		}
		if !s.health.Standby {
			return s, nil
		}
		active, err := f.follow(ctx, s)
		s.close()
		if err == nil {
			return active, nil
		}
		standby = standbyError{hints.With(fmt.Errorf("only standbys respond at %s: %w", f.address, err),
			"set VAULT_ADDR to the active node, or let the load balancer send new connections to it")}
	}
	return nil, cmp.Or(context.Cause(ctx), standby, unusable, failed)
}

func reachHint(err error) string {
	if vault.TurnedAway(err) {
		return "if the listener requires a client certificate, set VAULT_CLIENT_CERT and VAULT_CLIENT_KEY; " +
			"if it admits only proxies, set VAULT_ADDR to one of them"
	}
	return "check VAULT_ADDR and VAULT_CACERT, and that this machine is among the node's firewall.api_clients"
}

// usable returns an error unless a server is an unsealed member of the cluster.
func usable(s *server, clusterID string) error {
	switch h := s.health; {
	case !h.Initialized:
		return hints.With(fmt.Errorf("the server at %s is not initialised", s.address), "run vault operator init, and put its root token into VAULT_TOKEN: docs/restore.md")
	case h.Sealed:
		return hints.With(fmt.Errorf("the server at %s is sealed", s.address),
			"unseal it; if an earlier run has restored the archive, restart the machine and use the unseal keys of the archive's cluster")
	case clusterID != "" && h.ClusterID != clusterID:
		return fmt.Errorf("the server at %s belongs to the cluster %s, not to %s", s.address, h.ClusterID, clusterID)
	}
	return nil
}

// follow connects to the active node that a standby names.
func (f *finder) follow(ctx context.Context, standby *server) (active *server, err error) {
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
	if err := f.withEitherName(u.Hostname(), func(name string) (err error) {
		active, err = f.dial(ctx, leader.Address, name)
		return err
	}); err != nil {
		err = fmt.Errorf("the active node %s cannot be reached: %w", leader.Address, err)
		if ctx.Err() != nil { // other failures cost no time, and may pass
			f.unreachable.Store(leader.Address, err)
		}
		return nil, err
	}
	if err = usable(active, standby.health.ClusterID); err == nil && active.health.Standby {
		err = fmt.Errorf("the server at %s is not active", leader.Address)
	}
	if err != nil {
		active.close()
		return nil, err
	}
	return active, nil
}
