package adopt

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/plugins"
	"github.com/strongroom/strongroom/internal/operate/vaultclient"
	"github.com/strongroom/strongroom/internal/vault"
	"github.com/strongroom/strongroom/internal/vault/auditdevice"
)

const (
	requestTimeout = 20 * time.Second
	memberTimeout  = 5 * time.Second // a member's own address is often behind a firewall
	maxMembers     = 64
	sanitizedPath  = "sys/config/state/sanitized"
)

// Connection says how to reach a cluster.
type Connection struct {
	Address   string // of a member or of the load balancer
	Token     []byte
	Namespace string // its mounts are read even if the token may not list the namespaces
	Transport http.RoundTripper
}

// Cluster is what the API of a running cluster shows. What could not be read is nil, and is listed in unread.
type Cluster struct {
	address    string
	status     status
	config     *configuration // of the active node
	members    []member
	raft       []vault.RaftServer
	autopilot  *autopilotConfiguration
	audit      map[string]auditDevice
	mounts     map[string]mount // of the root namespace, by path; auth methods are below "auth/"
	needs      []*needs         // of the mounts in all namespaces
	plugins    []registeredPlugin
	policies   map[string]string   // the text of ours; "" if it is missing
	roles      map[string][]string // the policies of our cert roles; nil if the role is missing
	loginMount string              // of the nodes' cert auth method
	unread     []unread
}

// status combines sys/seal-status and sys/health, which need no token.
type status struct {
	Seal        string `json:"type"`
	Initialized bool   `json:"initialized"`
	Sealed      bool   `json:"sealed"`
	Migration   bool   `json:"migration"`
	Version     string `json:"version"`
	ClusterName string `json:"cluster_name"`
	Enterprise  *bool  `json:"enterprise"` // OpenBao lacks the field
	Performance string `json:"replication_performance_mode"`
	Recovery    string `json:"replication_dr_mode"`
}

// member is an entry of sys/ha-status, with what the member shows at its own address.
type member struct {
	vault.HANode
	config *configuration
}

type autopilotConfiguration struct {
	CleanupDeadServers bool `json:"cleanup_dead_servers"`
	MinQuorum          int  `json:"min_quorum"`
	unhealthy          []string
}

type auditDevice = auditdevice.Device

type mount struct {
	Type    string            `json:"type"`
	Options map[string]string `json:"options"`
}

type registeredPlugin struct {
	plugins.Plugin
	Image string `json:"oci_image"`
}

type unread struct {
	path string
	err  error
}

// reader reads one cluster. It sends nothing but GET requests.
type reader struct {
	Connection
	*Cluster
	client *vault.Client
}

// ReadCluster reads a cluster through its API. It fails only if the cluster does not serve requests. Whatever else it
// cannot read becomes a finding of the plan.
func ReadCluster(ctx context.Context, c Connection) (*Cluster, error) {
	u, err := url.Parse(strings.TrimSpace(c.Address))
	if err != nil || u.Host == "" || u.User != nil || u.Scheme != "https" && u.Scheme != "http" {
		return nil, hints.With(errors.New("read the cluster: its address is not the URL of a server"),
			"write it as https://HOST:8200")
	}
	c.Address = vaultclient.TrimAddress(u.String())
	r := reader{c, &Cluster{address: c.Address}, vault.Over(c.Transport, c.Address, requestTimeout)}
	if err := r.readStatus(ctx); err != nil {
		return nil, fmt.Errorf("read the cluster at %s: %w", c.Address, err)
	}
	r.readMembers(ctx)
	r.readRaft(ctx)
	r.read(ctx, "sys/audit", &r.audit)
	r.readMounts(ctx)
	r.readPlugins(ctx)
	r.readAccess(ctx)
	return r.Cluster, ctx.Err()
}

func (r reader) readStatus(ctx context.Context) error {
	if err := r.client.Read(ctx, "sys/seal-status", nil, &r.status); err != nil {
		return hints.With(err, "check VAULT_ADDR and VAULT_CACERT, and VAULT_CLIENT_CERT if the listener requires one")
	}
	if !r.status.Initialized || r.status.Sealed {
		return hints.With(errors.New("the server is sealed or not initialised"),
			"name an unsealed member in VAULT_ADDR, or pass only the configuration files")
	}
	return r.client.Read(ctx, "sys/health?standbyok=true&perfstandbyok=true&drsecondarycode=200", nil, &r.status)
}

// data reads the field data of a response.
func (r reader) data(ctx context.Context, from *vault.Client, namespace, path string, out any) error {
	response := struct {
		Data any `json:"data"`
	}{out}
	return from.Do(ctx, vault.Request{Path: path, Token: r.Token, Namespace: namespace}, &response)
}

// read reads a path of the root namespace, and records a failure.
func (r reader) read(ctx context.Context, path string, out any) bool {
	return r.succeeded(path, r.data(ctx, r.client, "", path, out))
}

// readOptional is read for an object that need not exist. It then leaves out as it is.
func (r reader) readOptional(ctx context.Context, path string, out any) bool {
	err := r.data(ctx, r.client, "", path, out)
	return vault.IsNotFound(err) || r.succeeded(path, err)
}

func (r reader) succeeded(path string, err error) bool {
	if err != nil {
		path, _, _ = strings.Cut(path, "?")
		r.unread = append(r.unread, unread{path, err})
	}
	return err == nil
}

func (r reader) readConfig(ctx context.Context, address string) (*configuration, error) {
	// The cluster names these addresses. The token does not follow one from TLS to plain HTTP.
	if !strings.HasPrefix(address, "https://") && strings.HasPrefix(r.Address, "https://") {
		return nil, errors.New("the member's address is not an https URL")
	}
	// Such an address would lead to whatever listens on or beside the workstation.
	if announcesUnreachable(address) && !announcesUnreachable(r.Address) {
		return nil, errors.New("the member's address is valid only on its own machine or link")
	}
	timeout := memberTimeout
	if address == r.Address {
		timeout = requestTimeout
	}
	var data json.RawMessage
	if err := r.data(ctx, vault.Over(r.Transport, address, timeout), "", sanitizedPath, &data); err != nil {
		return nil, err
	}
	return parseSanitized(data)
}

// readMembers reads the configuration of each member that shows it. A standby does not forward that request, and
// answers it only if it serves reads.
func (r reader) readMembers(ctx context.Context) {
	var ha struct{ Nodes []member }
	if leader, err := r.client.Leader(ctx); err != nil || leader.Address != "" { // file storage has no members
		if !r.read(ctx, "sys/ha-status", &ha) && leader.Address != "" {
			ha.Nodes = []member{{HANode: vault.HANode{APIAddress: leader.Address, ClusterAddress: leader.ClusterAddress, Active: true}}}
		}
	}
	r.members = ha.Nodes[:min(len(ha.Nodes), maxMembers)]
	slices.SortFunc(r.members, func(a, b member) int { return cmp.Compare(a.ClusterAddress, b.ClusterAddress) })
	var asking sync.WaitGroup
	for i := range r.members {
		if m := &r.members[i]; !vault.SharesAddress(r.members, m.APIAddress) {
			asking.Go(func() { m.config, _ = r.readConfig(ctx, strings.TrimRight(m.APIAddress, "/")) })
		}
	}
	asking.Wait()
	if i := slices.IndexFunc(r.members, func(m member) bool { return m.Active && m.config != nil }); i >= 0 {
		r.config = r.members[i].config
		return
	}
	var err error
	r.config, err = r.readConfig(ctx, r.Address)
	r.succeeded(sanitizedPath, err)
}

func (r reader) readRaft(ctx context.Context) {
	if r.config != nil && r.config.first("storage").label != "raft" {
		return
	}
	var err error
	r.raft, err = r.client.RaftConfiguration(ctx, r.Token)
	r.succeeded("sys/storage/raft/configuration", err)
	r.autopilot = &autopilotConfiguration{}
	r.readOptional(ctx, "sys/storage/raft/autopilot/configuration", r.autopilot)
	var state vault.AutopilotState
	r.readOptional(ctx, "sys/storage/raft/autopilot/state", &state)
	for id, server := range state.Servers {
		if !server.Healthy {
			r.autopilot.unhealthy = append(r.autopilot.unhealthy, id)
		}
	}
}

func (r reader) readPlugins(ctx context.Context) {
	var catalogue struct {
		Detailed []struct {
			Name, Type, Version string
			Builtin             bool
		}
	}
	if !r.read(ctx, "sys/plugins/catalog", &catalogue) {
		return
	}
	r.plugins = []registeredPlugin{}
	for _, entry := range catalogue.Detailed {
		if entry.Builtin {
			continue
		}
		path := "sys/plugins/catalog/" + (&url.URL{Path: entry.Type + "/" + entry.Name}).EscapedPath()
		if entry.Version != "" {
			path += "?version=" + url.QueryEscape(entry.Version)
		}
		var p registeredPlugin
		if r.read(ctx, path, &p) {
			p.Name, p.Type = entry.Name, entry.Type
			r.plugins = append(r.plugins, p)
		}
	}
}

func (r reader) readAccess(ctx context.Context) {
	r.policies, r.roles = map[string]string{}, map[string][]string{}
	for _, name := range policyNames {
		var policy struct{ Policy string }
		if r.readOptional(ctx, "sys/policies/acl/"+name, &policy) {
			r.policies[name] = policy.Policy
		}
	}
	// If the usual path is taken by something else, the nodes get an auth method of their own.
	r.loginMount = "cert"
	if usual, taken := r.mounts["auth/cert/"]; r.mounts["auth/strongroom/"].Type == "cert" || taken && usual.Type != "cert" {
		r.loginMount = "strongroom"
	}
	mount := "auth/" + r.loginMount + "/"
	for _, role := range nodeRoles {
		var have struct {
			Policies []string `json:"token_policies"`
		}
		_, mounted := r.mounts[mount]
		if r.mounts != nil && (!mounted || r.readOptional(ctx, mount+"certs/"+role.name, &have)) {
			r.roles[role.name] = have.Policies
		}
	}
}
