//go:build slow

package load

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

type object = map[string]any

// room is a world with a CA for its clusters.
type room struct {
	*world.World
	t         testing.TB
	ca        *certtest.CA
	backupKey *age.X25519Identity
	hostcheck string
}

// newRoom returns nil outside the world's namespaces.
func newRoom(t testing.TB) *room {
	nstest.NeedRoot(t)
	servertest.Program(t)
	programs := world.Build(t, "hostcheck")
	if !nstest.IsInside() {
		nstest.Rerun(t, t.Output())
		return nil
	}
	return &room{World: world.New(t), t: t, ca: certtest.NewCA(t, certtest.Today()),
		backupKey: must.Get(agekey.Generate()), hostcheck: programs + "/hostcheck"}
}

const nodeConfig = `cluster { name = "prod" }
api_addr     = "https://{{ GetInterfaceIP \"eth0\" }}:8200"
cluster_addr = "https://{{ GetInterfaceIP \"eth0\" }}:8201"
firewall {
  api_clients   = ["10.99.0.1"]
  cluster_peers = ["10.99.0.0/24"]
  monitoring    = ["10.99.0.1"]
  egress        = ["10.99.0.1"]
}
join {
  leader { address = "https://10.99.0.11:8200" }
}
telemetry {
  basic_auth = { prometheus = "$2b$04$YAOTg8xllITjwJD.Ww0w3OqrcLX2msmj3mqdaIoUV5GcwCHCszvua" } # of "scraper"
}
` + world.SealBlock

// snapshotBlock takes a recipient. With it, a node seals its audit entries.
const snapshotBlock = `snapshot {
  recipients = [%q]
  sink "file" { directory = "` + node.SnapshotDirectory + `" }
}
`

// setup is what differs between the nodes of the tests.
type setup struct {
	fit      func(*world.Node) // chooses the disk
	seals    bool              // node.hcl has a snapshot block
	shipping bool              // the image has log_shipping, but there is no receiver
}

// production is the setup that init writes.
var production = setup{fit: (*world.Node).UseDisk, seals: true}

const agentToken = "the-token-of-the-agents"

// cluster has three machines, of which the first is active.
type cluster struct {
	name    string
	nodes   []*world.Node
	root    *servertest.Client
	devices []node.AuditDevice
}

// startHardened starts three nodes.
func (r *room) startHardened(s setup) *cluster {
	c := &cluster{name: "nodes", devices: render.AuditDevices(servertest.Product(), nil)}
	image := r.newImage(s)
	for i := range 3 {
		c.nodes = append(c.nodes, r.startNode(i+1, image, s))
	}
	c.root = r.initialize(world.Subnet + "11")
	r.configure(c)
	r.createAgentToken(c.root) // Until its agent can log in, the first node admits no other.
	r.awaitVoters(c.root)
	return c
}

func (r *room) newImage(s setup) *world.Image {
	image := r.NewImage(r.hostcheck, servertest.Program(r.t))
	if s.shipping {
		image.Set(baseline.LogShipping, baseline.JournalUpload)
	}
	return image
}

func (r *room) startNode(number int, image *world.Image, s setup) *world.Node {
	address := fmt.Sprint(world.Subnet, 10+number)
	n := r.NewNode(fmt.Sprint("node-", number), address, image, 2048)
	config := nodeConfig
	if s.seals {
		config += fmt.Sprintf(snapshotBlock, r.backupKey.Recipient())
	}
	certificate, key := r.ca.Issue(certtest.Today(), address)
	n.Provide(map[string][]byte{node.CredentialConfig: []byte(config), node.CredentialCert: certificate, node.CredentialKey: key,
		node.CredentialCA: r.ca.PEM, node.CredentialToken: []byte(agentToken), "strongroom.snapshot.token": []byte(agentToken)})
	s.fit(n)
	n.Start()
	return n
}

// serverConfig takes the server's address, the leader's, the directory of the data, and that of the certificates.
const serverConfig = `api_addr      = "https://%[1]s:8200"
cluster_addr  = "https://%[1]s:8201"
disable_mlock = true
storage "raft" {
  path = "%[3]s"
  retry_join {
    leader_api_addr     = "https://%[2]s:8200"
    leader_ca_cert_file = "%[4]s/ca.crt"
  }
}
listener "tcp" {
  address           = "%[1]s:8200"
  tls_cert_file     = "%[4]s/tls.crt"
  tls_key_file      = "%[4]s/tls.key"
  http_read_timeout = "10m"
}
`

// startDefault starts what a team gets from the hardening guide, with the metrics and the audit devices of a node.
func (r *room) startDefault() *cluster {
	const metrics = "telemetry {\n  prometheus_retention_time = \"24h\"\n  disable_hostname = true\n}\n"
	return r.startStock(&cluster{name: "a default install", devices: render.AuditDevices(servertest.Product(), nil)}, 21, metrics)
}

// startPlain starts servers with two audit files and no metrics.
func (r *room) startPlain() *cluster {
	file := servertest.Product().Audit + "/audit.log"
	return r.startStock(&cluster{name: "plain servers", devices: []node.AuditDevice{
		{Type: "file", Options: map[string]string{"file_path": file}},
		{Type: "file", Name: "copy", Options: map[string]string{"file_path": file + ".copy"}},
	}}, 31, "")
}

// startStock gives the servers the same containers and disks as the nodes, so that the kernel treats them alike.
func (r *room) startStock(c *cluster, first int, settings string) *cluster {
	leader := fmt.Sprint(world.Subnet, first)
	for i := range 3 {
		address := fmt.Sprint(world.Subnet, first+i)
		config := fmt.Sprintf(serverConfig, address, leader, servertest.Product().Data, world.StockDirectory)
		image := r.NewStockImage(servertest.Program(r.t), config+settings+declarationOf(c.devices))
		for file, content := range r.certificates(address) {
			image.Add(world.StockDirectory+"/"+file, content, 0o644)
		}
		n := r.NewNode(fmt.Sprint("stock-", first+i), address, image, 0)
		n.UseDisk()
		n.Start()
		c.nodes = append(c.nodes, n)
	}
	c.root = r.initialize(leader)
	r.configure(c)
	r.awaitVoters(c.root)
	return c
}

func (r *room) certificates(address string) map[string][]byte {
	certificate, key := r.ca.Issue(certtest.Today(), address)
	return map[string][]byte{"tls.crt": certificate, "tls.key": key, "ca.crt": r.ca.PEM}
}

// declaresAudit reports whether the server takes its audit devices from its configuration, instead of its API.
func declaresAudit() bool { return render.DeclaredAudit(servertest.Product(), nil) != nil }

func declarationOf(devices []node.AuditDevice) string {
	if !declaresAudit() {
		return ""
	}
	var text strings.Builder
	for _, d := range devices {
		fmt.Fprintf(&text, "audit %q %q {\n  options {\n", d.Type, d.Path())
		for name, value := range d.Options {
			fmt.Fprintf(&text, "    %s = %q\n", name, value)
		}
		text.WriteString("  }\n}\n")
	}
	return text.String()
}

func (r *room) initialize(address string) *servertest.Client {
	root := servertest.NewClient("https://"+address+":8200", r.ca.PEM)
	root.Initialize(r.t)
	root.AwaitServing(r.t)
	root.Write(r.t, "sys/storage/raft/autopilot/configuration", object{"server_stabilization_time": "1s"}, nil)
	return root
}

// createAgentToken creates the token until it lasts. The agents already use it, and the server revokes a token that it
// finds without a lease, as it can during the creation.
func (r *room) createAgentToken(root *servertest.Client) {
	policy := must.Get(os.ReadFile("../../cluster/bootstrap/policies/strongroom-agent.hcl"))
	policy = append(policy, must.Get(os.ReadFile("../../cluster/bootstrap/policies/strongroom-snapshot.hcl"))...)
	root.Write(r.t, "sys/policies/acl/agent", object{"policy": string(policy)}, nil)
	eventually.Succeeds(r.t, "the agents' token is valid", world.Patience, func() error {
		created := root.Try(http.MethodPost, "auth/token/create", object{"id": agentToken, "policies": []string{"agent"}, "period": "24h"}, nil)
		time.Sleep(time.Second) // A revocation may be under way.
		if err := root.Try(http.MethodPost, "auth/token/lookup", object{"token": agentToken}, nil); err != nil {
			return errors.Join(created, err)
		}
		return nil
	})
}

// configure enables the audit devices.
func (r *room) configure(c *cluster) {
	if declaresAudit() {
		return
	}
	for _, d := range c.devices {
		c.root.Write(r.t, "sys/audit/"+d.Path(), object{"type": d.Type, "options": d.Options}, nil)
	}
}

func (r *room) awaitVoters(root *servertest.Client) {
	eventually.True(r.t, "the cluster has three voters", world.Patience, func() bool {
		var state struct{ Data struct{ Voters []string } }
		err := root.Try(http.MethodGet, "sys/storage/raft/autopilot/state", nil, &state)
		return err == nil && len(state.Data.Voters) == 3
	})
}
