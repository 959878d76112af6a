//go:build slow

package mistakes

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/slotwriter/slotwritertest"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/testsuite"
	"github.com/strongroom/strongroom/internal/testkit/world"
	"github.com/strongroom/strongroom/internal/vault"
)

const (
	// atOnceVariable is the number of seeds that run in containers at the same time.
	atOnceVariable = "STRONGROOM_MISTAKES_AT_ONCE"
	// containerSeeds have an expired certificate, and an interrupted recovery at new addresses.
	containerSeeds = "18,49"
)

func TestMistakesInContainers(t *testing.T) {
	programs := world.Build(t, "hostcheck")
	testsuite.RunSeeds(t, testsuite.Seeds(t, seedsVariable, containerSeeds), atOnceVariable, func(t *testing.T, seed uint64) {
		if !world.Enter(t) {
			return
		}
		told := draw(seed)
		place := newContainers(t, told, programs)
		err := play(t, place, told)
		place.Summary(fmt.Sprintf("%s with %s, in a cluster that %s; its error: %.200v", told.Verb, told.Mistake, told.History, err))
	})
}

const nodeConfig = `api_addr     = "https://{{ GetInterfaceIP \"eth0\" }}:8200"
cluster_addr = "https://{{ GetInterfaceIP \"eth0\" }}:8201"
firewall {
  api_clients   = ["10.99.0.1"]
  cluster_peers = ["10.99.0.0/24"]
  monitoring    = ["10.99.0.1"]
  egress        = ["10.99.0.1"]
}
raft { performance_multiplier = 3 }
operator { clients = ["10.99.0.1"] }
`

// tlsFromFiles has a node read its certificate from files, which unlike credentials can change while it runs.
const tlsFromFiles = `tls {
  cert = "file:/var/lib/hostcheck/tls.crt"
  key  = "file:/var/lib/hostcheck/tls.key"
}
`

const (
	// brokenMark keeps a machine's server from starting.
	brokenMark = "/var/broken"
)

// The tokens of the test and of the agents.
var ownToken, agentToken = []byte("mistakes"), []byte("agents")

const breakableServer = `family: test
controls:
  - id: test-server-breakable
    title: The server does not start while a mark exists
    severity: should
    stage: boot
    refs: [test]
    rationale: A story needs a member that cannot start its server.
    resources:
      - file:
          path: /usr/lib/systemd/system/${server.unit}.d/broken.conf
          mode: "0644"
          uid: 0
          gid: 0
          content: "[Service]\nExecStartPre=+/usr/bin/test ! -e ` + brokenMark + `\n"
`

// containers is a site of real servers, with the real units of a node.
type containers struct {
	*world.World
	story
	t                *testing.T
	ca               *certtest.CA
	operators, admin pki.Pair
	machines         map[int]*world.Node
	moved            atomic.Bool
	images           map[bool]*slotwritertest.Image // by whether they work
	servers          sync.Map                       // the clients of the servers, by host
	shares           sync.Map                       // the key share of each machine's cluster
}

func newContainers(t *testing.T, told story, programs string) *containers {
	c := &containers{World: world.New(t), story: told, t: t, ca: certtest.NewCA(t, certtest.Today()), machines: map[int]*world.Node{}}
	c.operators, c.admin = newAdmin(t)
	parameters := map[string]string{}
	if c.uses(upgrades) {
		parameters["slots"] = "2"
		c.images = map[bool]*slotwritertest.Image{true: world.NewUpgrade(t, "2.0", 1<<20), false: world.NewUpgrade(t, "3.0", 2<<20)}
	}
	image := c.NewImage(programs+"/hostcheck", os.Getenv(servertest.Variable()), parameters)
	image.AddControls(breakableServer)

	all := c.members()
	if c.Mistake == wrongCluster {
		all = append(all, c.stranger())
	}
	for _, i := range all {
		c.machines[i] = c.NewNode(name(i), c.host(i), image, 256)
		if c.uses(upgrades) {
			c.InstallSlots(image, name(i))
			c.machines[i].CloseGate(c.images[false].RootHash)
		}
		c.provide(i, certtest.Today())
		if i != c.newcomer() {
			c.Start(i)
		}
	}
	c.holdKeys(t.Context())
	c.initialize(0, c.members()...)
	if c.Mistake == wrongCluster {
		c.initialize(c.stranger(), c.stranger())
	}
	c.awaitVoters()
	return c
}

func name(i int) string { return fmt.Sprint("node-", i) }

func (c *containers) host(i int) string {
	if c.moved.Load() && i != c.stranger() {
		return fmt.Sprint(world.Subnet, 110+i)
	}
	return fmt.Sprint(world.Subnet, 10+i)
}

func (c *containers) config(i int) string {
	var b strings.Builder
	b.WriteString(nodeConfig)
	if c.Mistake == expiredCert {
		b.WriteString(tlsFromFiles)
	}
	if !c.Shamir {
		b.WriteString(world.SealBlock)
	}
	if i == c.stranger() && !c.Namesake {
		return b.String() + `cluster { name = "test" }`
	}
	b.WriteString("cluster { name = \"prod\" }\n")
	if i == c.stranger() {
		return b.String()
	}
	b.WriteString("join {\n")
	for _, member := range c.members() {
		fmt.Fprintf(&b, "  leader { address = \"https://%s:8200\" }\n", c.host(member))
	}
	return b.String() + "}\n"
}

func (c *containers) provide(i int, validity certtest.Validity) {
	certificate, key := c.ca.Issue(validity, c.host(i))
	c.machines[i].Provide(map[string][]byte{
		node.CredentialConfig: []byte(c.config(i)), node.CredentialCert: certificate, node.CredentialKey: key,
		node.CredentialCA: c.ca.PEM, node.CredentialOperatorCA: c.operators.Certificate, node.CredentialToken: agentToken,
	})
	directory := c.machines[i].Path("/var/lib/hostcheck")
	must.NoError(c.t, os.MkdirAll(directory, 0o755))
	must.NoError(c.t, os.WriteFile(directory+"/tls.crt", certificate, 0o600))
	must.NoError(c.t, os.WriteFile(directory+"/tls.key", key, 0o600))
}

func (c *containers) server(i int) *vault.Client {
	known, found := c.servers.Load(c.host(i))
	if !found {
		o := vault.Options{Address: "https://" + c.host(i) + ":8200", Unverified: true, Timeout: 10 * time.Second, Connections: 8}
		known, _ = c.servers.LoadOrStore(c.host(i), vault.New(o))
	}
	return known.(*vault.Client)
}

// initialize makes a cluster on one machine, which the members then join.
func (c *containers) initialize(first int, members ...int) {
	var made struct {
		Root   string   `json:"root_token"`
		Shares []string `json:"keys"`
	}
	body := map[string]int{"recovery_shares": 1, "recovery_threshold": 1}
	if c.Shamir {
		body = map[string]int{"secret_shares": 1, "secret_threshold": 1}
	}
	slow := vault.New(vault.Options{Address: "https://" + c.host(first) + ":8200", Unverified: true, Timeout: patience})
	eventually.Succeeds(c.t, "the cluster is initialised", patience, func() error {
		return slow.Write(c.t.Context(), "sys/init", nil, body, &made)
	})
	for _, share := range made.Shares {
		for _, i := range members {
			c.shares.Store(i, share)
		}
	}
	c.World.Write(slow, []byte(made.Root), "sys/mounts/written", map[string]any{"type": "kv"})
	c.World.Write(slow, []byte(made.Root), "sys/mounts/strongroom", map[string]any{"type": "kv-v2"})
	for _, token := range [][]byte{ownToken, agentToken} {
		c.World.Write(slow, []byte(made.Root), "auth/token/create-orphan", map[string]any{"id": string(token)})
	}
}

func (c *containers) awaitVoters() {
	eventually.Succeeds(c.t, "all are voters", patience, func() error {
		state, err := c.server(0).AutopilotState(c.t.Context(), ownToken)
		if err == nil && len(state.Voters) != c.Voters {
			err = fmt.Errorf("%+v", state)
		}
		return err
	})
}

// holdKeys plays the key holders.
func (c *containers) holdKeys(ctx context.Context) {
	for i := range c.machines {
		go func() {
			for ; ctx.Err() == nil; time.Sleep(3 * time.Second) {
				share, known := c.shares.Load(i)
				if known && !c.Condition(i).Serves() {
					_ = c.server(i).Write(ctx, "sys/unseal", nil, map[string]any{"key": share}, nil) // It may be down, or have no data.
				}
			}
		}()
	}
}

func (c *containers) Kill(i int)  { c.machines[i].Kill() }
func (c *containers) Start(i int) { c.machines[i].Start() }

func (c *containers) Move() {
	c.moved.Store(true)
	for _, i := range c.members() {
		c.machines[i].Move(c.host(i))
		c.provide(i, certtest.Today())
	}
}

func (c *containers) Impair(cutOff, broken int) {
	for i, m := range c.machines {
		rule := ""
		if i == cutOff {
			rule = "ip protocol tcp"
		}
		c.Drop(name(i), rule)
		must.NoError(c.t, os.RemoveAll(m.Path(brokenMark)))
		if i == broken {
			must.NoError(c.t, os.WriteFile(m.Path(brokenMark), nil, 0o644))
		}
	}
}

// AllowLogins changes nothing in a cluster without an active node, where no agent can log in anyway.
func (c *containers) AllowLogins(allowed bool) {
	path, body := "auth/token/revoke", map[string]any{"token": string(agentToken)}
	if allowed {
		path, body = "auth/token/create-orphan", map[string]any{"id": string(agentToken)}
	}
	eventually.Every(time.Second, time.Minute, func() bool {
		for _, i := range c.members() {
			if c.Condition(i) != cluster.Active {
				continue
			}
			err := c.server(i).Write(c.t.Context(), path, ownToken, body, nil)
			return err == nil || strings.Contains(hints.Render(err), "duplicate")
		}
		return !allowed
	})
}

func (c *containers) Publish(valid bool) {
	validity := certtest.Today()
	if !valid {
		validity.Until = time.Now().Add(-time.Hour)
	}
	for i := range c.machines {
		c.provide(i, validity)
	}
}

func (c *containers) File(m mistake) []byte {
	config := c.config(0)
	switch {
	case m == wrongFirewall:
		config = strings.Replace(config, "10.99.0.0/24", "10.98.0.0/24", 1)
	case m == wrongSeal && c.Shamir:
		config += strings.Replace(world.SealBlock, "transit/", "absent/", 1)
	case m == wrongSeal:
		config = strings.Replace(config, "transit/", "absent/", 1)
	default:
		config = strings.Replace(config, "multiplier = 3", "multiplier = 4", 1)
	}
	return []byte(config)
}

func (c *containers) Upgrade(ctx context.Context, r nodeops.Runner, nodes []*nodeclient.Node, works bool) ([]nodeops.Change, error) {
	return r.Upgrade(ctx, nodes, nodeops.Upgrade{Image: c.images[works].Parts()})
}

func (c *containers) Session(nodes []nodeclient.Entry) *nodeclient.Session {
	return openSession(c.t, c.t.TempDir(), c.admin, c.ca.PEM, nodes)
}

func (c *containers) Address(i int) string { return c.host(i) + ":9811" }

func (c *containers) NodeID(i int) string {
	id, _ := os.ReadFile(c.machines[i].Path(configure.NodeIDPath)) // An interrupted reset may have deleted it.
	return strings.TrimSpace(string(id))
}

func (c *containers) Write(i int, key string) bool {
	return c.server(i).Write(c.t.Context(), "written/"+key, ownToken, map[string]string{"a": "b"}, nil) == nil
}

func (c *containers) Read(i int, key string) (bool, error) {
	err := c.server(i).Read(c.t.Context(), "written/"+key, ownToken, nil)
	if vault.IsNotFound(err) {
		return false, nil
	}
	return err == nil, err
}

// Stores searches the databases, which contain the paths of secrets in clear.
func (c *containers) Stores(i int, key string, copies bool) (found bool) {
	err := filepath.WalkDir(c.machines[i].Path(servertest.Product().Data), func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".db") || !copies && strings.Contains(path, "/copies/") {
			return nil // A running server may delete a file meanwhile.
		}
		content, err := os.ReadFile(path)
		found = found || bytes.Contains(content, []byte(key))
		return err
	})
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		c.t.Error(err)
	}
	return found
}

func (c *containers) Condition(i int) cluster.Condition {
	ctx, cancel := context.WithTimeout(c.t.Context(), 5*time.Second)
	defer cancel()
	h, err := c.server(i).Health(ctx)
	connected := h.HAConnectionHealthy != nil && *h.HAConnectionHealthy
	if h.Standby && !h.Sealed && h.HAConnectionHealthy == nil {
		connected = c.server(i).Forwards(ctx)
	}
	switch {
	case err != nil:
		return cluster.Down
	case h.RemovedFromCluster && vault.Removed(h.Sealed, !h.Standby, h.HAConnectionHealthy):
		return cluster.Removed
	case !h.Initialized:
		return cluster.Uninitialized
	case h.Sealed && c.Shamir:
		return cluster.AwaitsKeys
	case h.Sealed:
		return cluster.Sealed
	case !h.Standby:
		return cluster.Active
	case connected:
		return cluster.Standby
	}
	return cluster.Leaderless
}

func (c *containers) Trusted(i int) bool {
	ctx, cancel := context.WithTimeout(c.t.Context(), 5*time.Second)
	defer cancel()
	dialer := tls.Dialer{Config: &tls.Config{RootCAs: certificates.Pool(c.ca.PEM)}}
	conn, err := dialer.DialContext(ctx, "tcp", c.host(i)+":8200")
	return err == nil && conn.Close() == nil
}

func (c *containers) Starts(i int) int {
	return strings.Count(c.machines[i].Journal("--unit="+servertest.Product().Unit), servertest.Product().Name+" server started")
}

func (c *containers) Lapses() []string     { return nil }
func (c *containers) Slack() time.Duration { return 30 * time.Second }
