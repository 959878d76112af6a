package bootstrap

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/bootstrap/policies"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/vault"
)

// snapshot takes the first snapshot. It logs in with the node's certificate, so it also tests that later ones will work.
func (r *run) snapshot(ctx context.Context) error {
	if r.Snapshot == nil {
		return nil
	}
	return r.Snapshot(ctx)
}

// AgentPolicy is the policy of the agents.
var AgentPolicy = policies.AgentText

// agentAuth is the login method of the agents.
func (r *run) agentAuth() node.Auth {
	if r.Identity.Auth != nil {
		return *r.Identity.Auth
	}
	return node.Auth{Method: "cert", Mount: "cert", Role: roles.AgentRole}
}

// auth enables the cert auth method, with which nodes and people log in.
func (r *run) auth(ctx context.Context) error {
	mount := strings.Trim(r.agentAuth().Mount, "/")
	var there struct {
		Data map[string]struct {
			Type string `json:"type"`
		} `json:"data"`
	}
	if err := r.asRoot(ctx, http.MethodGet, "sys/auth", nil, &there); err != nil {
		return err
	}
	if old, ok := there.Data[mount+"/"]; ok {
		if old.Type != "cert" {
			return fmt.Errorf("auth/%s exists already with type %s, want cert", mount, old.Type)
		}
		return nil
	}
	return r.asRoot(ctx, http.MethodPost, "sys/auth/"+mount, map[string]any{"type": "cert", "description": "nodes and people, by certificate"}, nil)
}

// policies writes the policies, and the cert roles that use them.
func (r *run) policies(ctx context.Context) error {
	for _, p := range policies.For(r.agentAuth().Mount, roles.NamesOf(r.Identity)...) {
		path := "sys/policies/acl/" + p.Name
		if err := r.asRoot(ctx, http.MethodPut, path, map[string]string{"policy": p.Text}, nil); err != nil {
			return err
		}
		var back struct {
			Data struct {
				Policy string `json:"policy"`
			} `json:"data"`
		}
		if err := r.asRoot(ctx, http.MethodGet, path, nil, &back); err != nil {
			return err
		}
		if back.Data.Policy != p.Text {
			return fmt.Errorf("policy %s: read back something else than was written", p.Name)
		}
	}
	if err := r.reached("policies: written"); err != nil {
		return err
	}
	auth := r.agentAuth()
	if err := r.role(ctx, auth.Role, r.Identity.CA, r.config.Nodes, policies.Agent); err != nil {
		return err
	}
	if s := r.Identity.Snapshot; s != nil {
		if err := r.role(ctx, s.Role, r.Identity.CA, r.config.Nodes, policies.Snapshot); err != nil {
			return err
		}
	}
	for _, l := range r.config.Logins {
		ca := r.Identity.CA
		if l.CA != "" {
			b, err := r.References.Certificates(ctx, l.CA)
			if err != nil {
				return err
			}
			ca = string(b)
		}
		if err := r.role(ctx, l.Name, ca, l.Names, policies.Prefix+l.Policy); err != nil {
			return err
		}
	}
	return nil
}

// role writes a cert role for certificates of a CA with one of the names.
func (r *run) role(ctx context.Context, name, ca string, names []string, policy string) error {
	return roles.Wanted{Name: name, Policy: policy, CA: ca, Names: names}.Create(ctx, r.asRoot, r.agentAuth().Mount)
}

// login tests that this node can log in with its certificate and list the members, and cannot read policies.
func (r *run) login(ctx context.Context) error {
	session := r.agentSession()
	if err := r.Server.Keep(ctx, session); err != nil {
		return hints.With(err, "the certificate of this node needs a DNS name that matches bootstrap.nodes")
	}
	members, err := r.Server.RaftConfiguration(ctx, session.Reveal())
	if err != nil {
		return fmt.Errorf("the agent's token cannot list the members: %s", vault.Reason(err))
	}
	here := false
	for _, m := range members {
		here = here || m.ID == r.Identity.NodeID
	}
	if !here {
		return errors.New("the agent's token does not see this node among the members")
	}
	err = r.Server.Read(ctx, "sys/policies/acl/strongroom-admin", session.Reveal(), nil)
	if vault.StatusCode(err) != http.StatusForbidden {
		return fmt.Errorf("the agent's token is able to read policies, which it must not: %s", cmp.Or(hints.Render(err), "the request has succeeded"))
	}
	r.state.Members = len(members)
	return nil
}

// agentSession is the token of this node's agent.
func (r *run) agentSession() *cluster.Session {
	if r.session == nil {
		auth := r.agentAuth()
		r.session = cluster.NewSession(reference.Secret{}, func() *node.Auth { return &auth }, r.Certificate)
	}
	return r.session
}
