package vaultclient

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/vault"
)

// Cluster is the cluster that Vault's environment variables name.
type Cluster struct {
	API       roles.API
	transport *http.Transport
	port      string // of the API
}

// Members returns the certificate that each member presents now, at the agent's port or else at that of the API. It
// fails if a member does not respond, unless skip has its id.
func (c *Cluster) Members(ctx context.Context, agentPort int, skip []string) ([]roles.Subject, error) {
	members, err := vault.Reader(func(ctx context.Context, path string, out any) error {
		return c.API(ctx, http.MethodGet, path, nil, out)
	}).RaftConfiguration(ctx)
	if err != nil {
		return nil, fmt.Errorf("list the members: %w", err)
	}
	members = slices.DeleteFunc(members, func(m vault.RaftServer) bool { return slices.Contains(skip, m.ID) })
	holders, failures := make([]roles.Subject, len(members)), make([]error, len(members))
	var asking sync.WaitGroup
	for i, m := range members {
		asking.Go(func() {
			host, _, _ := net.SplitHostPort(m.Address)
			chain, err := c.chainAt(ctx, net.JoinHostPort(host, strconv.Itoa(agentPort)))
			if err != nil {
				chain, err = c.chainAt(ctx, net.JoinHostPort(host, c.port))
			}
			holders[i] = roles.Subject{Name: "the member " + host, Member: true, Chain: chain}
			if err != nil {
				failures[i] = fmt.Errorf("read the certificate of the member %s: %w", m.ID, err)
			}
		})
	}
	asking.Wait()
	if err := errors.Join(failures...); err != nil {
		return nil, hints.With(err, "run the command where it reaches the members; "+
			"if you know that a member does not use the CA, add --skip-member ID")
	}
	return holders, nil
}

var errSeen = errors.New("the certificate was seen")

// chainAt ends the handshake as soon as it has seen the certificates, so it sends nothing, and needs no certificate of
// its own. It accepts any CA, because the CA is what it is to find out.
func (c *Cluster) chainAt(ctx context.Context, address string) ([]*x509.Certificate, error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	var seen atomic.Pointer[[]*x509.Certificate]
	transport := &http.Transport{Proxy: c.transport.Proxy, TLSClientConfig: &tls.Config{
		InsecureSkipVerify: true,
		VerifyConnection:   func(s tls.ConnectionState) error { seen.Store(&s.PeerCertificates); return errSeen },
	}}
	transport.OnProxyConnectResponse = c.transport.OnProxyConnectResponse
	request, err := http.NewRequestWithContext(ctx, http.MethodHead, "https://"+address, nil)
	if err != nil {
		return nil, err
	}
	if proxy, _ := c.transport.Proxy(request); proxy != nil && proxy.Scheme == "https" {
		return nil, errors.New("a proxy that speaks TLS would present its own certificate")
	}
	if _, err = transport.RoundTrip(request); seen.Load() == nil {
		return nil, err
	}
	return *seen.Load(), nil
}

// Own returns the holder of VAULT_CLIENT_CERT, if that is set.
func (c *Cluster) Own() []roles.Subject {
	get := c.transport.TLSClientConfig.GetClientCertificate
	if get == nil {
		return nil
	}
	pair, err := get(&tls.CertificateRequestInfo{})
	if err != nil {
		return nil // no request would have succeeded
	}
	chain, err := x509.ParseCertificates(slices.Concat(pair.Certificate...))
	if err != nil || len(chain) == 0 {
		return nil
	}
	return []roles.Subject{{Name: "your own certificate in " + api.EnvVaultClientCert, Chain: chain}}
}
