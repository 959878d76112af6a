package drill

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/vaultclient"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/vault"
)

// requireWhole returns an error unless the nodes are exactly the healthy voters, all take traffic, and all logins work.
func (s *standalone) requireWhole(ctx context.Context) error {
	access := s.site.Access()
	for _, host := range access.Hosts {
		if err := s.healthy(ctx, host); err != nil {
			return fmt.Errorf("%s takes no traffic: %w", host, err)
		}
	}
	if err := s.endpoint().requireVoters(ctx); err != nil {
		return err
	}
	machine, err := s.ca.Issue(access.Hosts[0])
	return errors.Join(err, s.login(ctx, roles.AgentRole, machine), s.login(ctx, roles.SnapshotRole, machine),
		s.login(ctx, "admins", s.own), s.login(ctx, "break-glass", s.own))
}

func (s *standalone) healthy(ctx context.Context, host string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url(host, s.site.Access().Services.Telemetry)+"/healthz", nil)
	if err != nil {
		return err
	}
	response, err := s.endpoint().transport().RoundTrip(request)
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

func (s *standalone) login(ctx context.Context, role string, material imagelab.Material) error {
	pair, err := tls.X509KeyPair(material.Cert, material.Key)
	if err != nil {
		return err
	}
	c, err := s.endpoint().clientOf(s.site.Access().Hosts[0], pair)
	if err == nil {
		c.ClearToken()
		err = vaultclient.NewClient(c, vaultclient.Options{Timeout: transferTimeout}).Do(ctx, http.MethodPost, "auth/cert/login", map[string]string{"name": role}, nil)
	}
	// The roles of the nodes accept their certificate, and then refuse this computer's address.
	isBound := vault.StatusCode(err) == http.StatusForbidden && (role == roles.AgentRole || role == roles.SnapshotRole)
	if err != nil && !isBound {
		return fmt.Errorf("the login with the role %s fails: %w", role, err)
	}
	return nil
}

// statuses asks each node through the trainee's context.
func (s *standalone) statuses(ctx context.Context) ([]operator.NodeStatus, error) {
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
func (s *standalone) requireNoException(ctx context.Context) error {
	all, err := s.statuses(ctx)
	if i := slices.IndexFunc(all, func(n operator.NodeStatus) bool { return len(n.Notices) > 0 }); i >= 0 {
		return fmt.Errorf("%s: %s", s.site.Access().Hosts[i], all[i].Notices[0])
	}
	return err
}
