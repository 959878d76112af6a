package drill

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	neturl "net/url"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/operate/vaultclient"
	"github.com/strongroom/strongroom/internal/vault"
)

const (
	requestTimeout  = 20 * time.Second // of each step of a request
	transferTimeout = 2 * time.Minute  // of all its steps together
)

func url(host string, port int) string { return fmt.Sprintf("https://%s:%d", host, port) }

// Endpoint says how to reach a cluster's API.
type Endpoint struct {
	Hosts []string
	Port  int
	Proxy string // empty: the hosts are reached directly
	CA    []byte
	Token string
}

// transport keeps no connection, because the machines come and go.
func (e Endpoint) transport() *http.Transport {
	config := &tls.Config{RootCAs: certificates.Pool(e.CA), MinVersion: tls.VersionTLS12}
	transport := &http.Transport{TLSClientConfig: config, DisableKeepAlives: true,
		DialContext: (&net.Dialer{Timeout: requestTimeout}).DialContext, TLSHandshakeTimeout: requestTimeout,
		ResponseHeaderTimeout: requestTimeout}
	if proxy, err := neturl.Parse(e.Proxy); err == nil && e.Proxy != "" {
		transport.Proxy = http.ProxyURL(proxy)
	}
	return transport
}

// clientOf returns a client of one node.
func (e Endpoint) clientOf(host string) (*api.Client, error) {
	c, _, err := vaultclient.Connection{
		Address: url(host, e.Port), Token: e.Token, Transport: e.transport(),
	}.Open()
	return c, err
}

// api is a [roles.API].
func (e Endpoint) api(ctx context.Context, method, path string, in, out any) error {
	first, err := e.clientOf(e.Hosts[0])
	if err != nil {
		return err
	}
	c := vaultclient.NewClient(first, vaultclient.Options{Timeout: transferTimeout, MemberPort: e.Port, Hosts: e.Hosts[1:]})
	if method != http.MethodGet {
		// A write is sent only once, so a read finds a node that serves requests.
		if _, err := vault.Reader(c.Read).RaftConfiguration(ctx); err != nil {
			return err
		}
	}
	return c.Do(ctx, method, path, in, out)
}

// awaitReplication waits until a node has applied all that any node has committed now.
func (e Endpoint) awaitReplication(ctx context.Context, host string) error {
	leader := func(ctx context.Context, host string) (*api.LeaderResponse, error) {
		c, err := e.clientOf(host)
		if err != nil {
			return nil, err
		}
		return c.Sys().LeaderWithContext(ctx)
	}
	var committed uint64
	for _, other := range e.Hosts {
		state, err := leader(ctx, other)
		if err != nil {
			return err
		}
		committed = max(committed, state.RaftCommittedIndex)
	}
	return retry(ctx, func(ctx context.Context) error {
		state, err := leader(ctx, host)
		if err == nil && state.RaftAppliedIndex < committed {
			err = fmt.Errorf("%s is at index %d of %d", host, state.RaftAppliedIndex, committed)
		}
		return err
	})
}

// requireVoters returns an error unless the cluster has one healthy voter for each host, and no other member.
func (e Endpoint) requireVoters(ctx context.Context) error {
	state, err := vault.Reader(func(ctx context.Context, path string, out any) error {
		return e.api(ctx, http.MethodGet, path, nil, out)
	}).AutopilotState(ctx)
	if err != nil {
		return fmt.Errorf("the cluster does not list its members: %w", err)
	}
	if n := len(e.Hosts); !state.Healthy || len(state.Voters) != n || len(state.Servers) != n {
		return fmt.Errorf("the cluster has %d members and %d voters (healthy: %t), want %d healthy voters",
			len(state.Servers), len(state.Voters), state.Healthy, n)
	}
	return nil
}
