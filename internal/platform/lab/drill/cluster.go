package drill

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	neturl "net/url"
	"path/filepath"
	"slices"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/vaultclient"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/vault"
)

const (
	requestTimeout  = 20 * time.Second // of each step of a request
	transferTimeout = 2 * time.Minute  // of all its steps together
)

func url(host string, port int) string { return fmt.Sprintf("https://%s:%d", host, port) }

// transportOf keeps no connection, because the machines come and go.
func transportOf(access imagelab.Access, own ...tls.Certificate) *http.Transport {
	transport := &http.Transport{TLSClientConfig: access.Authority.ClientTLS(), DisableKeepAlives: true,
		DialContext: (&net.Dialer{Timeout: requestTimeout}).DialContext, TLSHandshakeTimeout: requestTimeout,
		ResponseHeaderTimeout: requestTimeout}
	transport.TLSClientConfig.Certificates = own
	if proxy, err := neturl.Parse(access.Proxy); err == nil && access.Proxy != "" {
		transport.Proxy = http.ProxyURL(proxy)
	}
	return transport
}

// clientOf returns a client of one node with the lab's root token, which the trainee is not given.
func (s *Session) clientOf(host string, own ...tls.Certificate) (*api.Client, error) {
	access := s.site.Access()
	c, _, err := vaultclient.Connection{
		Address: url(host, access.Services.API), Token: string(access.Keys.RootToken.Reveal()), Transport: transportOf(access, own...),
	}.Open()
	return c, err
}

// api is a [roles.API]. It keeps no client, because a drill changes the hosts, the token and the CA.
func (s *Session) api(ctx context.Context, method, path string, in, out any) error {
	access := s.site.Access()
	first, err := s.clientOf(access.Hosts[0])
	if err != nil {
		return err
	}
	c := vaultclient.NewClient(first, vaultclient.Options{Timeout: transferTimeout, MemberPort: access.Services.API, Hosts: access.Hosts[1:]})
	if method != http.MethodGet {
		// A write is sent only once, so a read finds a node that serves requests.
		if _, err := vault.Reader(c.Read).RaftConfiguration(ctx); err != nil {
			return err
		}
	}
	return c.Do(ctx, method, path, in, out)
}

// requireWhole returns an error unless the nodes are exactly the healthy voters, all take traffic, and all logins work.
func (s *Session) requireWhole(ctx context.Context) error {
	access := s.site.Access()
	for _, host := range access.Hosts {
		if err := healthy(ctx, access, host); err != nil {
			return fmt.Errorf("%s takes no traffic: %w", host, err)
		}
	}
	state, err := vault.Reader(func(ctx context.Context, path string, out any) error {
		return s.api(ctx, http.MethodGet, path, nil, out)
	}).AutopilotState(ctx)
	if err != nil {
		return fmt.Errorf("the cluster does not list its members: %w", err)
	}
	if n := len(access.Hosts); !state.Healthy || len(state.Voters) != n || len(state.Servers) != n {
		return fmt.Errorf("the cluster has %d members and %d voters (healthy: %t), want %d healthy voters",
			len(state.Servers), len(state.Voters), state.Healthy, n)
	}
	machine, err := s.ca.Issue(access.Hosts[0])
	return errors.Join(err, s.login(ctx, roles.AgentRole, machine), s.login(ctx, roles.SnapshotRole, machine),
		s.login(ctx, "admins", s.own), s.login(ctx, "break-glass", s.own))
}

func healthy(ctx context.Context, access imagelab.Access, host string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url(host, access.Services.Telemetry)+"/healthz", nil)
	if err != nil {
		return err
	}
	response, err := transportOf(access).RoundTrip(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusOK {
		return nil
	}
	reason, _ := io.ReadAll(io.LimitReader(response.Body, 1024)) // the status is reason enough
	return fmt.Errorf("%s: %s", response.Status, bytes.TrimSpace(reason))
}

func (s *Session) login(ctx context.Context, role string, material imagelab.Material) error {
	pair, err := tls.X509KeyPair(material.Cert, material.Key)
	if err != nil {
		return err
	}
	c, err := s.clientOf(s.site.Access().Hosts[0], pair)
	if err == nil {
		c.ClearToken()
		err = vaultclient.NewClient(c, vaultclient.Options{Timeout: transferTimeout}).Do(ctx, http.MethodPost, "auth/cert/login", map[string]string{"name": role}, nil)
	}
	if err != nil {
		return fmt.Errorf("the login with the role %s fails: %w", role, err)
	}
	return nil
}

// statuses asks each node through the trainee's context.
func (s *Session) statuses(ctx context.Context) ([]operator.NodeStatus, error) {
	session, err := nodeclient.Open(filepath.Join(s.dir, contextName), "lab")
	if err != nil {
		return nil, err
	}
	defer session.Close()
	nodes, err := session.Nodes(s.site.Access().Hosts...)
	var all []operator.NodeStatus
	for _, o := range nodeclient.Each(ctx, nodes, nodeclient.Status) {
		all, err = append(all, o.Result), errors.Join(err, o.Err)
	}
	return all, err
}

// requireNoException returns an error while a node allows what only a recovery needs.
func (s *Session) requireNoException(ctx context.Context) error {
	all, err := s.statuses(ctx)
	if i := slices.IndexFunc(all, func(n operator.NodeStatus) bool { return len(n.Notices) > 0 }); i >= 0 {
		return fmt.Errorf("%s: %s", s.site.Access().Hosts[i], all[i].Notices[0])
	}
	return err
}

// awaitReplication waits until a node has applied all that any node has committed now.
func (s *Session) awaitReplication(ctx context.Context, host string) error {
	leader := func(ctx context.Context, host string) (*api.LeaderResponse, error) {
		c, err := s.clientOf(host)
		if err != nil {
			return nil, err
		}
		return c.Sys().LeaderWithContext(ctx)
	}
	var committed uint64
	for _, other := range s.site.Access().Hosts {
		state, err := leader(ctx, other)
		if err != nil {
			return err
		}
		committed = max(committed, state.RaftCommittedIndex)
	}
	return s.retry(ctx, func(ctx context.Context) error {
		state, err := leader(ctx, host)
		if err == nil && state.RaftAppliedIndex < committed {
			err = fmt.Errorf("%s is at index %d of %d", host, state.RaftAppliedIndex, committed)
		}
		return err
	})
}
