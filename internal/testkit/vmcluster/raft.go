package vmcluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/cluster/bootstrap"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
)

// AgentRole is the role of the cert auth method with which the agents log in.
const AgentRole = "strongroom-node"

// requestTimeout is short, because the servers are asked in turn, and one that is silent delays the others.
const requestTimeout = 5 * time.Second

// Peer is one server of the Raft configuration.
type Peer struct {
	NodeID  string `json:"node_id"`
	Address string `json:"address"` // host and port of cluster_addr
	Leader  bool   `json:"leader"`
	Voter   bool   `json:"voter"`
}

// Client is a client of one node's API, with the root token once the cluster is initialised.
func (c *Cluster) Client(name string) (*vault.Client, error) {
	m, err := c.Member(name)
	if err != nil {
		return nil, err
	}
	n := m.Running()
	if n == nil {
		return nil, &DownError{Name: name}
	}
	client, err := imagelab.NewClient("https://"+n.Address(c.services.API), c.authority.ClientTLS())
	if err != nil {
		return nil, err
	}
	client.SetToken(string(c.Keys().RootToken.Reveal()))
	return client, nil
}

// Keys returns the secrets of the cluster.
func (c *Cluster) Keys() Keys {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.keys
}

// initialise initialises the cluster on a node, waits until that is the leader, and sets the cluster up. An image never does so by itself.
func (c *Cluster) initialise(ctx context.Context, m *Member) error {
	client, err := c.Client(m.name)
	if err != nil {
		return err
	}
	request := &vault.InitRequest{SecretShares: 1, SecretThreshold: 1}
	if c.transit != nil {
		request = &vault.InitRequest{RecoveryShares: 1, RecoveryThreshold: 1}
	}
	response, err := client.Sys().InitWithContext(ctx, request)
	if err != nil {
		return fmt.Errorf("initialise %s: %w", m.name, err)
	}
	keys := Keys{RootToken: reference.NewSecret([]byte(response.RootToken))}
	if c.transit == nil {
		keys.UnsealKey = reference.NewSecret([]byte(response.KeysB64[0]))
	} else {
		keys.RecoveryKey = reference.NewSecret([]byte(response.RecoveryKeysB64[0]))
	}
	c.mu.Lock()
	c.keys = keys
	c.mu.Unlock()
	c.options.Log.Info("initialised", "node", m.name, "seal", c.options.Seal)
	c.unsealing.Go(func() {
		c.unsealNodes()
	})
	ctx, cancel := context.WithTimeout(ctx, c.options.Timeout)
	defer cancel()
	client.SetToken(response.RootToken)
	if err := AwaitLeadership(ctx, client); err != nil {
		return fmt.Errorf("wait for %s to become the leader: %w", m.name, err)
	}
	if err := c.setUp(ctx, client); err != nil {
		return fmt.Errorf("set up the cluster: %w", err)
	}
	return nil
}

// AwaitLeadership waits until the client's server is the active node.
func AwaitLeadership(ctx context.Context, client *vault.Client) error {
	return wait.Until(ctx, clusterPollInterval, func(ctx context.Context) error {
		leader, err := client.Sys().LeaderWithContext(ctx)
		if err == nil && !leader.IsSelf {
			err = fmt.Errorf("the leader is %q", leader.LeaderAddress)
		}
		return err
	})
}

// unsealNodes unseals nodes with a Shamir seal after each of their boots, as the key holders would, until the cluster is closed.
func (c *Cluster) unsealNodes() {
	key := string(c.Keys().UnsealKey.Reveal())
	if key == "" {
		return
	}
	for range wait.Every(clusterPollInterval).Attempts(c.ctx) {
		for _, m := range c.members {
			client, err := c.Client(m.name)
			if err != nil {
				continue
			}
			ctx, cancel := context.WithTimeout(c.ctx, requestTimeout)
			if status, err := client.Sys().SealStatusWithContext(ctx); err == nil && status.Sealed && (status.Initialized || status.T > 0) {
				client.Sys().UnsealWithContext(ctx, key)
			}
			cancel()
		}
	}
}

// setUp configures what every cluster should have: two audit devices, an auth method for the agents, and autopilot.
func (c *Cluster) setUp(ctx context.Context, client *vault.Client) error {
	sys := client.Sys()
	if !c.isOpenBao() { // it configures audit devices in its configuration file, and not through the API
		if err := EnableAudit(ctx, client); err != nil {
			return err
		}
	}
	role := map[string]any{
		"certificate": string(c.authority.CA()), "allowed_dns_sans": "*.lab", "token_policies": "strongroom-agent",
		"token_no_default_policy": true, "token_ttl": "1h", "token_max_ttl": "24h",
	}
	// Nodes that retire take a lock there, so that one leaves at a time.
	locks := &vault.MountInput{Type: "kv", Options: map[string]string{"version": "2"}}
	for _, step := range []struct {
		name string
		do   func(context.Context) error
	}{
		{"write the agents' policy", func(ctx context.Context) error {
			return sys.PutPolicyWithContext(ctx, "strongroom-agent", bootstrap.AgentPolicy)
		}},
		{"enable the auth method", func(ctx context.Context) error {
			return sys.EnableAuthWithOptionsWithContext(ctx, "cert", &vault.EnableAuthOptions{Type: "cert"})
		}},
		{"write the agents' role", func(ctx context.Context) error {
			_, err := client.Logical().WriteWithContext(ctx, "auth/cert/certs/"+AgentRole, role)
			return err
		}},
		{"mount the locks", func(ctx context.Context) error { return sys.MountWithContext(ctx, "strongroom", locks) }},
		{"configure autopilot", func(ctx context.Context) error {
			return ConfigureAutopilot(ctx, client, c.options.Nodes >= 3, max(3, c.options.Nodes))
		}},
	} {
		if err := insist(ctx, step.do); err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
	}
	return nil
}

// insist repeats a change of a new cluster, because an emulated server can miss a request's deadline while other
// machines boot. A path that is in use was mounted by an attempt whose answer was lost.
func insist(ctx context.Context, change func(context.Context) error) error {
	return wait.Until(ctx, time.Second, func(ctx context.Context) error {
		err := change(ctx)
		if err != nil && strings.Contains(err.Error(), "already in use") {
			return nil
		}
		return err
	})
}

// EnableAudit enables the audit devices that a bootstrap would enable. The server gives the journal 20 ms to accept its connection, which
// an emulated machine can miss, above all while others boot: it tries again.
func EnableAudit(ctx context.Context, client *vault.Client) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	product, err := server.Find("vault")
	if err != nil {
		return err
	}
	for _, device := range render.AuditDevices(product, nil) {
		path := device.Path()
		options := &vault.EnableAuditOptions{Type: device.Type, Options: device.Options}
		err := insist(ctx, func(ctx context.Context) error {
			return client.Sys().EnableAuditWithOptionsWithContext(ctx, path, options)
		})
		if err != nil {
			return fmt.Errorf("audit device %s: %w", path, err)
		}
	}
	return nil
}

// ConfigureAutopilot sets the thresholds that the catalogue requires. The API client's own method does not serve: it always sends
// disable_upgrade_migration, which only Vault Enterprise supports.
func ConfigureAutopilot(ctx context.Context, client *vault.Client, cleanup bool, minQuorum int) error {
	_, err := client.Logical().WriteWithContext(ctx, "sys/storage/raft/autopilot/configuration", map[string]any{
		"cleanup_dead_servers": cleanup, "min_quorum": minQuorum, "dead_server_last_contact_threshold": "24h",
		"last_contact_threshold": "10s", "max_trailing_logs": 1000, "server_stabilization_time": "10s",
	})
	return err
}

func (c *Cluster) isOpenBao() bool { return strings.HasPrefix(c.manifest.Profile, "openbao/") }

// Peers reads the Raft configuration from any node that responds.
func (c *Cluster) Peers(ctx context.Context) ([]Peer, error) {
	if !c.Keys().Initialised() {
		return nil, errNoCluster
	}
	var peers []Peer
	err := c.AnyNode(ctx, func(ctx context.Context, client *vault.Client) (err error) {
		peers, err = ReadPeers(ctx, client)
		return err
	})
	return peers, err
}

// ReadPeers reads the Raft configuration.
func ReadPeers(ctx context.Context, client *vault.Client) ([]Peer, error) {
	var data struct {
		Config struct{ Servers []Peer }
	}
	err := read(ctx, client, "sys/storage/raft/configuration", &data)
	return data.Config.Servers, err
}

// Autopilot is the state of autopilot.
type Autopilot struct {
	Healthy          bool     `json:"healthy"`
	FailureTolerance int      `json:"failure_tolerance"`
	Leader           string   `json:"leader"`
	Voters           []string `json:"voters"`
}

// Autopilot reads the state of autopilot from any node that responds.
func (c *Cluster) Autopilot(ctx context.Context) (Autopilot, error) {
	if !c.Keys().Initialised() {
		return Autopilot{}, errNoCluster
	}
	var state Autopilot
	err := c.AnyNode(ctx, func(ctx context.Context, client *vault.Client) error {
		return read(ctx, client, "sys/storage/raft/autopilot/state", &state)
	})
	return state, err
}

// AnyNode sends a request to one node after the other until one succeeds.
func (c *Cluster) AnyNode(ctx context.Context, request func(context.Context, *vault.Client) error) error {
	var failures []error
	for _, m := range c.members {
		n := m.Running()
		if n == nil || n.IsCut() {
			continue
		}
		client, err := c.Client(m.name)
		if err != nil {
			continue
		}
		requestCtx, cancel := context.WithTimeout(ctx, 2*requestTimeout)
		err = request(requestCtx, client)
		cancel()
		if err == nil {
			return nil
		}
		failures = append(failures, fmt.Errorf("%s: %w", m.name, err))
	}
	if len(failures) == 0 {
		return errors.New("no node is up")
	}
	return errors.Join(failures...)
}

func read(ctx context.Context, client *vault.Client, path string, into any) error {
	secret, err := client.Logical().ReadWithContext(ctx, path)
	if err != nil {
		return err
	}
	if secret == nil {
		return fmt.Errorf("%s: not found", path)
	}
	text, err := json.Marshal(secret.Data)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, into)
}

// PeerOf finds the member among the peers, by its address.
func (m *Member) PeerOf(peers []Peer) (Peer, bool) {
	i := slices.IndexFunc(peers, func(p Peer) bool {
		host := p.Address
		if u, err := url.Parse("//" + p.Address); err == nil {
			host = u.Hostname()
		}
		lease := m.Lease()
		return host == lease.Host() || host == lease.Address.String()
	})
	if i < 0 {
		return Peer{}, false
	}
	return peers[i], true
}

// AwaitMembers waits until these nodes are voters and autopilot reports the cluster as healthy.
func (c *Cluster) AwaitMembers(ctx context.Context, names ...string) error {
	ctx, cancel := context.WithTimeout(ctx, c.options.Timeout)
	defer cancel()
	logged := ""
	err := wait.Until(ctx, clusterPollInterval, func(ctx context.Context) error {
		missing, err := c.missing(ctx, names)
		if err == nil && len(missing) == 0 {
			state, err := c.Autopilot(ctx)
			// Autopilot updates its state every two seconds, and may not have counted a new voter yet.
			if err == nil && state.Healthy && len(state.Voters) >= len(names) {
				return nil
			}
			missing = []string{"a healthy autopilot"}
		}
		text := strings.Join(missing, ", ")
		if text != logged {
			logged = text
			c.options.Log.Info("waiting for the cluster", "missing", text)
		}
		return errors.Join(err, fmt.Errorf("missing: %s", text))
	})
	if err != nil {
		return fmt.Errorf("wait for the members of the cluster: %w", err)
	}
	return nil
}

// missing lists the nodes that are not voters.
func (c *Cluster) missing(ctx context.Context, names []string) ([]string, error) {
	peers, err := c.Peers(ctx)
	if err != nil {
		return names, err
	}
	var missing []string
	for _, name := range names {
		m, err := c.Member(name)
		if err != nil {
			return nil, err
		}
		if p, ok := m.PeerOf(peers); !ok || !p.Voter {
			missing = append(missing, name)
		}
	}
	return missing, nil
}

// removePeer removes a node that is down from the Raft configuration. If it was the leader, the others elect one first.
func (c *Cluster) removePeer(ctx context.Context, m *Member) error {
	ctx, cancel := context.WithTimeout(ctx, electionTimeout)
	defer cancel()
	if err := wait.Until(ctx, clusterPollInterval, func(ctx context.Context) error { return c.tryRemovePeer(ctx, m) }); err != nil {
		return fmt.Errorf("remove %s from the cluster: %w", m.name, err)
	}
	return nil
}

// electionTimeout is far longer than an election, even between emulated nodes.
const electionTimeout = 3 * time.Minute

func (c *Cluster) tryRemovePeer(ctx context.Context, m *Member) error {
	peers, err := c.Peers(ctx)
	if err != nil {
		return err
	}
	peer, ok := m.PeerOf(peers)
	if !ok {
		return nil
	}
	return c.AnyNode(ctx, func(ctx context.Context, client *vault.Client) error {
		_, err := client.Logical().WriteWithContext(ctx, "sys/storage/raft/remove-peer", map[string]any{"server_id": peer.NodeID})
		return err
	})
}
