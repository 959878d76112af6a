package drill

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// Machines are the machines of a directory, by their names in its inventory. No method destroys one except Replace, so
// that every disk is subject to the removal rule of imagebuild up.
type Machines interface {
	Kill(ctx context.Context, name string) error
	// Restart cuts a machine's power, and switches it on again.
	Restart(ctx context.Context, name string, withoutSeed bool) error
	// Replace is imagebuild up --replace-machine.
	Replace(ctx context.Context, name string) error
}

// applicationPolicy is all that the lab's background process may do in the cluster.
const applicationPolicy = `path "` + engine + `/writes/*" { capabilities = ["create", "update"] }
path "sys/storage/raft/configuration" { capabilities = ["read"] }
`

func (s *Session) prepare(ctx context.Context, r *Record) error {
	if err := s.requireWhole(ctx); err != nil {
		return hints.With(err, "first run "+s.run.Dir.Command("up"))
	}
	err := s.admin.api(ctx, http.MethodPut, "sys/policies/acl/"+engine, map[string]string{"policy": applicationPolicy}, nil)
	if err != nil {
		return err
	}
	var created api.Secret
	request := map[string]any{"policies": []string{engine}, "no_default_policy": true, "ttl": "24h", "display_name": engine}
	if err := s.admin.api(ctx, http.MethodPut, "auth/token/create-orphan", request, &created); err != nil {
		return err
	}
	// The cluster may contain the keys of drills that the background process has forgotten.
	*r = Record{Endpoint: s.admin, LastKey: time.Now().UnixMilli()}
	r.Endpoint.Token, err = created.TokenID()
	if err != nil {
		return err
	}
	return retry(ctx, func(ctx context.Context) error { return r.fill(ctx, s.admin.api) })
}

// requireWhole returns an error unless all nodes are ready as imagebuild up defines it, and the people's logins work.
func (s *Session) requireWhole(ctx context.Context) (err error) {
	s.view, err = s.run.Observe(ctx)
	if err != nil {
		return err
	}
	if len(s.view.Nodes) == 0 {
		return errors.New("the lab is off")
	}
	for _, n := range s.view.Nodes {
		if reason := n.NotReadyReason(); reason != "" {
			return fmt.Errorf("%s: %s", n.Name, reason)
		}
	}
	if _, err := s.login(ctx, clusterdir.BreakGlassLogin); err != nil {
		return err
	}
	s.admin = Endpoint{Proxy: s.view.Location.Proxy, Port: int(s.view.APIPort())}
	for _, n := range s.view.Nodes {
		s.admin.Hosts = append(s.admin.Hosts, n.Host())
	}
	s.admin.CA, err = text.ReadFile(s.run.Dir.Path(clusterdir.ClusterCA))
	if err != nil {
		return err
	}
	s.admin.Token, err = s.login(ctx, clusterdir.AdminLogin)
	if err != nil {
		return err
	}
	return s.admin.requireVoters(ctx)
}

// login returns a token that lasts until the session is closed.
func (s *Session) login(ctx context.Context, role string) (string, error) {
	login, err := s.run.Access.Login(ctx, s.view, role)
	if err != nil {
		return "", fmt.Errorf("the login with the role %s fails: %w", role, err)
	}
	s.logouts = append(s.logouts, login.Close)
	return login.Client.Token(), nil
}

// Close revokes the session's tokens.
func (s *Session) Close() {
	for _, logout := range s.logouts {
		logout()
	}
}
