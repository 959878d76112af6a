package drill

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/world"
	"github.com/strongroom/strongroom/internal/vault"
)

// access is what the test knows of a cluster.
type access struct {
	imagelab.Access
	Server  string // the product's ID
	Pattern string // matches the host names that the nodes have, or can get
	Keys    clusterKeys
}

// clusterKeys has either an unseal key or a recovery key.
type clusterKeys struct{ RootToken, UnsealKey, RecoveryKey reference.Secret }

// site is a lab whose nodes are containers. They have the host names that the manual uses.
type site struct {
	t       *testing.T
	world   *world.World
	nodes   []*world.Node
	dataMiB int
	shamir  bool

	mu       sync.Mutex
	access   access
	material []imagelab.Material
}

func newSite(t *testing.T, hostcheck, server string, dataMiB int) *site {
	authority := must.Get(imagelab.NewAuthority())
	s := &site{t: t, dataMiB: dataMiB, world: world.New(t), access: access{Pattern: "vault-*.example.net", Server: servertest.Product().ID}}
	s.access.Access = imagelab.Access{
		Authority: authority, Operators: must.Get(authority.NewOperators(operator.DefaultPort)), Services: must.Get(imagelab.ServicesOf(nil)),
	}
	booted := s.world.NewImage(hostcheck, server)
	for i, name := range s.Names() {
		host, address := name+".example.net", fmt.Sprint(world.Subnet, 11+i)
		s.world.Name(host, address)
		s.nodes = append(s.nodes, s.world.NewNode(name, address, booted, dataMiB))
		s.access.Hosts, s.material = append(s.access.Hosts, host), append(s.material, must.Get(s.access.Authority.Issue(host)))
	}
	s.provide()
	return s
}

const nodeConfig = `cluster { name = "prod" }
api_addr     = "https://%[1]s:8200"
cluster_addr = "https://%[1]s:8201"
join {
  leader { address = "https://%[2]s:8200" }
  leader { address = "https://%[3]s:8200" }
  leader { address = "https://%[4]s:8200" }
}
raft { performance_multiplier = "2" }
auth "cert" {}
operator { clients = ["10.99.0.1"] }
firewall {
  api_clients   = ["10.99.0.1"]
  cluster_peers = ["10.99.0.0/24"]
  monitoring    = ["10.99.0.1"]
  egress        = ["10.99.0.1"]
}
`

// provide sets the credentials of all nodes.
func (s *site) provide() {
	hosts := s.access.Hosts
	config := nodeConfig
	if !s.shamir {
		config += world.SealBlock
	}
	for i, n := range s.nodes {
		n.Provide(map[string][]byte{
			node.CredentialConfig: fmt.Appendf(nil, config, hosts[i], hosts[0], hosts[1], hosts[2]),
			node.CredentialCert:   s.material[i].Cert, node.CredentialKey: s.material[i].Key, node.CredentialCA: s.material[i].CA,
			node.CredentialOperatorCA: s.access.Operators.CA,
		})
	}
}

// Up initialises the first node, and starts the others. A drill waits until they have joined.
func (s *site) Up(ctx context.Context) error {
	s.nodes[0].Start()
	first := s.server(s.access.Hosts[0])
	var keys struct {
		Token    string   `json:"root_token"`
		Recovery []string `json:"recovery_keys_base64"`
		Unseal   []string `json:"keys_base64"`
	}
	request := map[string]any{"recovery_shares": 1, "recovery_threshold": 1}
	if s.shamir {
		request = map[string]any{"secret_shares": 1, "secret_threshold": 1}
	}
	eventually.Succeeds(s.t, "the first node is initialised", world.Patience, func() error {
		return first.Write(ctx, "sys/init", nil, request, &keys)
	})
	s.access.Keys = clusterKeys{RootToken: reference.NewSecret([]byte(keys.Token))}
	if s.shamir {
		s.access.Keys.UnsealKey = reference.NewSecret([]byte(keys.Unseal[0]))
	} else {
		s.access.Keys.RecoveryKey = reference.NewSecret([]byte(keys.Recovery[0]))
	}
	s.unseal(ctx, s.access.Hosts[:1])
	api := roles.Of(first, []byte(keys.Token))
	eventually.Succeeds(s.t, "the agents have their roles", world.Patience, func() error {
		plan, err := roles.Install(ctx, api, roles.Setup{Mount: "cert", Roles: roles.ForNodes(string(s.CA()), []string{s.access.Pattern})})
		if err != nil {
			return err
		}
		return plan.Apply(ctx, api)
	})
	for _, n := range s.nodes {
		n.Start()
	}
	s.unseal(ctx, s.access.Hosts[1:])
	return api(ctx, http.MethodPost, "sys/storage/raft/autopilot/configuration", map[string]any{"server_stabilization_time": "1s"}, nil)
}

func (s *site) server(host string) *vault.Client {
	return vault.New(vault.Options{Address: "https://" + host + ":8200", CAs: certificates.Pool(s.CA()), Timeout: time.Minute})
}

func (s *site) unseal(ctx context.Context, hosts []string) {
	if !s.shamir {
		return
	}
	for _, host := range hosts {
		eventually.Succeeds(s.t, host+" is unsealed", world.Patience, func() error {
			_, err := keyshares.Unseal(ctx, s.server(host), s.access.Keys.UnsealKey.Reveal(), false)
			return err
		})
	}
}

func (s *site) Names() []string { return []string{"vault-1", "vault-2", "vault-3"} }
func (s *site) CA() []byte      { return s.access.Authority.Bundle() }

func (s *site) Access() access {
	s.mu.Lock()
	defer s.mu.Unlock()
	a := s.access
	a.Hosts = slices.Clone(a.Hosts)
	return a
}

func (s *site) with(name string, do func(i int, n *world.Node)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.Index(s.Names(), name)
	do(i, s.nodes[i])
	s.provide()
	return nil
}

func (s *site) SwitchOn(_ context.Context, name string) error {
	return s.with(name, func(_ int, n *world.Node) { n.Start() })
}

func (s *site) SwitchOff(name string) error {
	return s.with(name, func(_ int, n *world.Node) { n.Kill() })
}

func (s *site) Erase(name string) error {
	return s.with(name, func(_ int, n *world.Node) { n.Erase(s.dataMiB) })
}

func (s *site) Enlarge(name string) error {
	return s.with(name, func(_ int, n *world.Node) { n.Enlarge(4 * s.dataMiB) })
}

func (s *site) Provide(name string, material imagelab.Material) error {
	return s.with(name, func(i int, _ *world.Node) { s.material[i] = material })
}

func (s *site) Move(name string) error {
	return s.with(name, func(i int, n *world.Node) {
		address := fmt.Sprint(world.Subnet, 21+i)
		s.access.Hosts[i] = name + ".new.example.net"
		s.world.Name(s.access.Hosts[i], address)
		n.Move(address)
	})
}
