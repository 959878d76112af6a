package roles

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster/bootstrap/policies"
	"github.com/strongroom/strongroom/internal/vault"
)

// The default names of the roles with which the nodes log in.
const (
	AgentRole    = "strongroom-node"
	SnapshotRole = "strongroom-snapshot"
)

// Wanted is a role that a cluster should have.
type Wanted struct {
	Name, Policy string
	CA           string   // PEM
	Names        []string // DNS names in the certificates that may log in
}

// ForNodes returns the roles of the agents and the backups, with their default names.
func ForNodes(ca string, names []string) []Wanted {
	return []Wanted{{AgentRole, policies.Agent, ca, names}, {SnapshotRole, policies.Snapshot, ca, names}}
}

// Create writes the role. The lifetimes of its tokens follow from its policy.
func (w Wanted) Create(ctx context.Context, api API, mount string) error {
	lifetimes := map[string][2]string{
		policies.Agent: {"1h", "24h"}, policies.Snapshot: {"5h", "5h"}, policies.Rollout: {"8h", "24h"},
		policies.Certificate: {"5m", "5m"}, policies.Authority: {"5m", "5m"},
	}
	life, ok := lifetimes[w.Policy]
	if !ok {
		life = [2]string{"30m", "8h"}
	}
	return api(ctx, http.MethodPost, rolePath(mount, w.Name), map[string]any{
		"certificate": w.CA, "allowed_dns_sans": w.Names, "token_policies": []string{w.Policy},
		"token_no_default_policy": true, "token_ttl": life[0], "token_max_ttl": life[1], "display_name": w.Name,
	}, nil)
}

// Delete deletes a role. Its tokens stay valid.
func Delete(ctx context.Context, api API, mount, name string) error {
	return api(ctx, http.MethodDelete, rolePath(mount, name), nil, nil)
}

// Setup is what a cluster should have besides the policies and the engine with the lock.
type Setup struct {
	Mount string // of the cert auth method
	Roles []Wanted
	// Issuer adds the PKI engine that issues the certificates of the nodes. Roles must then contain [ForIssuer].
	Issuer bool
}

// Install plans to give a cluster what the bootstrap creates. It replaces policies of Strongroom that differ. To a role
// that exists it only adds CAs and names.
func Install(ctx context.Context, api API, s Setup) (Plan, error) {
	var p Plan
	s.Mount = strings.Trim(s.Mount, "/")
	existing, err := p.auth(ctx, api, s)
	if err != nil {
		return p, err
	}
	if err := p.lock(ctx, api); err != nil {
		return p, err
	}
	if s.Issuer {
		if err := checkNewIssuer(existing, s.Roles); err != nil {
			return p, err
		}
		if err := p.issuer(ctx, api); err != nil {
			return p, err
		}
	}
	if err := checkNewRoles(ctx, api, existing, s.Roles); err != nil {
		return p, err
	}
	// The administrators' policy comes last. The stored one may allow all other changes, and today's does not.
	all := policies.For(s.Mount, existing.NodeRoles(s.Roles...)...)
	admin := slices.IndexFunc(all, func(p policies.Policy) bool { return p.Name == policies.Admin })
	for _, policy := range slices.Delete(slices.Clone(all), admin, admin+1) {
		if err := p.policy(ctx, api, policy); err != nil {
			return p, err
		}
	}
	for _, w := range s.Roles {
		if err := p.role(existing, w); err != nil {
			return p, err
		}
	}
	return p, p.policy(ctx, api, all[admin])
}

type mounts struct {
	Data map[string]struct {
		Type    string
		Options map[string]string
	}
}

// auth plans the cert auth method, and returns the roles that it has.
func (p *Plan) auth(ctx context.Context, api API, s Setup) (Roles, error) {
	var there mounts
	if err := api(ctx, http.MethodGet, "sys/auth", nil, &there); err != nil {
		return Roles{}, fmt.Errorf("list the auth methods: %w", err)
	}
	old, ok := there.Data[s.Mount+"/"]
	switch {
	case ok && old.Type != "cert":
		return Roles{}, hints.With(fmt.Errorf("auth/%s exists already with type %s, want cert", s.Mount, old.Type),
			"name another mount with --mount, and in the auth block of node.hcl")
	case ok:
		existing, err := Read(ctx, api, s.Mount)
		if len(existing.Others) > 0 {
			p.note("%s The policy %s cannot change them.", existing.othersNote(), policies.Admin)
		}
		return existing, err
	case len(s.Roles) > 0:
		p.add("auth method "+s.Mount+"/", "enable",
			write("sys/auth/"+s.Mount, map[string]any{"type": "cert", "description": "nodes and people, by certificate"}))
		return Roles{Mount: s.Mount}, nil
	}
	for name, other := range there.Data {
		if other.Type == "cert" { // the policies would protect the wrong mount
			return Roles{}, hints.With(fmt.Errorf("there is no auth/%s, but a cert auth method at auth/%s", s.Mount, name),
				"set --mount to the mount in the auth block of node.hcl")
		}
	}
	return Roles{Mount: s.Mount}, nil
}

func (p *Plan) policy(ctx context.Context, api API, policy policies.Policy) error {
	path := "sys/policies/acl/" + policy.Name
	var there struct{ Data struct{ Policy string } }
	switch err := api(ctx, http.MethodGet, path, nil, &there); {
	case vault.IsNotFound(err):
		p.add("policy "+policy.Name, "create", write(path, map[string]any{"policy": policy.Text}))
	case err != nil:
		return fmt.Errorf("read the policy %s: %w", policy.Name, err)
	case strings.TrimSpace(there.Data.Policy) != strings.TrimSpace(policy.Text):
		p.add("policy "+policy.Name, "replace with the current text", write(path, map[string]any{"policy": policy.Text}))
	}
	return nil
}

func (p *Plan) role(existing Roles, w Wanted) error {
	cas, err := certificates.Parse([]byte(w.CA))
	if err == nil {
		err = CheckCAs(cas, time.Now())
	}
	if err != nil {
		return fmt.Errorf("role %s: %w", w.Name, err)
	}
	w.Name = strings.ToLower(w.Name) // as the server stores it
	at := slices.IndexFunc(existing.Ours, func(r Role) bool { return r.Name == w.Name })
	if at < 0 && !slices.Contains(existing.Others, w.Name) {
		p.add("role "+w.Name, fmt.Sprintf("create for %s of the CA %s", strings.Join(w.Names, ", "), describeAll(cas)),
			func(ctx context.Context, api API) error { return w.Create(ctx, api, existing.Mount) })
		return nil
	}
	if at < 0 || !slices.Contains(existing.Ours[at].Policies, w.Policy) || existing.Ours[at].pinned() {
		return hints.With(fmt.Errorf("the role %s exists already, without a CA for the policy %s", w.Name, w.Policy),
			"give Strongroom a mount of its own with --mount, and in the auth block of node.hcl")
	}
	r := existing.Ours[at]
	var actions []string
	fields := map[string]any{"certificate": r.text}
	if missing := without(cas, r.CAs); len(missing) > 0 {
		actions, fields["certificate"] = append(actions, "add the CA "+describeAll(missing)), r.with(missing)
	}
	// A role without names accepts all, so a name would restrict it.
	missing := slices.DeleteFunc(slices.Clone(w.Names), func(name string) bool { return slices.Contains(r.Names, name) })
	if len(missing) > 0 && len(r.Names) > 0 {
		actions, fields["allowed_dns_sans"] = append(actions, "allow "+strings.Join(missing, ", ")), slices.Concat(r.Names, missing)
	}
	if len(actions) > 0 {
		p.add("role "+r.Name, strings.Join(actions, ", and "), update(existing.Mount, r, fields))
	}
	return nil
}

// lockMount is the KV engine that the nodes use as a lock, so that only one is removed at a time.
const lockMount = "strongroom"

// lock plans that engine. Its keys can only be written with check-and-set.
func (p *Plan) lock(ctx context.Context, api API) error {
	var there mounts
	if err := api(ctx, http.MethodGet, "sys/mounts", nil, &there); err != nil {
		return fmt.Errorf("list the secrets engines: %w", err)
	}
	const object = "secrets engine " + lockMount + "/"
	var config struct {
		Data struct {
			Required bool `json:"cas_required"`
		}
	}
	if old, ok := there.Data[lockMount+"/"]; !ok {
		p.add(object, "enable", write("sys/mounts/"+lockMount, map[string]any{
			"type": "kv", "description": "hostcheck: one node at a time is retired", "options": map[string]string{"version": "2"},
		}))
	} else if old.Type != "kv" || old.Options["version"] != "2" {
		return fmt.Errorf("%s/ exists already and is not a KV engine of version 2", lockMount)
	} else if err := whenSetUp(ctx, func() error { return api(ctx, http.MethodGet, lockMount+"/config", nil, &config) }); err != nil {
		return fmt.Errorf("read the configuration of %s/: %w", lockMount, err)
	}
	if !config.Data.Required {
		configure := write(lockMount+"/config", map[string]any{"cas_required": true, "max_versions": 1})
		p.add(object, "require check-and-set, and keep one version", func(ctx context.Context, api API) error {
			return whenSetUp(ctx, func() error { return configure(ctx, api) })
		})
	}
	return nil
}

// whenSetUp repeats a request to a new KV engine, which rejects requests for a moment.
func whenSetUp(ctx context.Context, request func() error) error {
	var err error
	for range wait.Every(100 * time.Millisecond).For(2 * time.Minute).Attempts(ctx) {
		err = request()
		if vault.StatusCode(err) != http.StatusBadRequest {
			break
		}
	}
	return err
}
