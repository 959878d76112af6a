//go:build slow

package load

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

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
	return &room{World: world.New(t), t: t, ca: certtest.NewCA(t, certtest.Today()), hostcheck: programs + "/hostcheck"}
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
` + world.SealBlock

const agentToken = "the-token-of-the-agents"

// hardened is a cluster of three nodes, of which the first is active.
type hardened struct {
	nodes []*world.Node
	root  *servertest.Client
}

func (r *room) startHardened() hardened {
	var c hardened
	image := r.NewImage(r.hostcheck, servertest.Program(r.t))
	for i := range 3 {
		address := fmt.Sprint(world.Subnet, 11+i)
		n := r.NewNode(fmt.Sprint("node-", i+1), address, image, 2048)
		certificate, key := r.ca.Issue(certtest.Today(), address)
		n.Provide(map[string][]byte{node.CredentialConfig: []byte(nodeConfig), node.CredentialCert: certificate,
			node.CredentialKey: key, node.CredentialCA: r.ca.PEM, node.CredentialToken: []byte(agentToken)})
		n.ShrinkLogPartitions()
		n.Start()
		c.nodes = append(c.nodes, n)
	}
	c.root = r.initialize(world.Subnet+"11", render.AuditDevices(servertest.Product(), nil))
	policy := must.Get(os.ReadFile("../../cluster/bootstrap/policies/strongroom-agent.hcl"))
	c.root.Write(r.t, "sys/policies/acl/agent", object{"policy": string(policy)}, nil)
	c.root.Write(r.t, "auth/token/create", object{"id": agentToken, "policies": []string{"agent"}, "period": "24h"}, nil)
	r.awaitVoters(c.root)
	return c
}

const plainConfig = `api_addr      = "https://%[1]s:8200"
cluster_addr  = "https://%[1]s:8201"
disable_mlock = true
storage "raft" {
  path = "%[2]s"
  retry_join {
    leader_api_addr     = "https://10.99.0.21:8200"
    leader_ca_cert_file = "%[2]s/ca.crt"
  }
}
listener "tcp" {
  address       = "%[1]s:8200"
  tls_cert_file = "%[2]s/tls.crt"
  tls_key_file  = "%[2]s/tls.key"
}
` + world.SealStanza

// plainAudit is the audit log of the plain cluster. Its second device writes a copy.
const plainAudit = world.Directory + "/audit.log"

// startPlain starts three servers without systemd, firewall and agent. It returns a client of the active one.
func (r *room) startPlain() *servertest.Client {
	devices := []node.AuditDevice{
		{Type: "file", Options: map[string]string{"file_path": plainAudit}},
		{Type: "file", Name: "copy", Options: map[string]string{"file_path": plainAudit + ".copy"}},
	}
	for i := range 3 {
		name := fmt.Sprint("plain-", i+1)
		address := fmt.Sprint(world.Subnet, 21+i)
		directory := filepath.Join(world.Directory, name)
		must.NoError(r.t, os.Mkdir(directory, 0o700))
		certificate, key := r.ca.Issue(certtest.Today(), address)
		config := fmt.Sprintf(plainConfig, address, directory) + declarationOf(devices)
		for file, content := range map[string][]byte{"tls.crt": certificate, "tls.key": key, "ca.crt": r.ca.PEM, "server.hcl": []byte(config)} {
			must.NoError(r.t, os.WriteFile(filepath.Join(directory, file), content, 0o600))
		}
		r.Plug(name, address)
		servertest.Launch(r.t, r.Command(name, servertest.CommandLine(servertest.Program(r.t), directory+"/server.hcl")...))
	}
	root := r.initialize(world.Subnet+"21", devices)
	r.awaitVoters(root)
	return root
}

// declaresAudit reports whether the server takes its audit devices from its configuration, instead of its API.
func declaresAudit() bool { return render.DeclaredAudit(servertest.Product(), nil) != nil }

func declarationOf(files []node.AuditDevice) string {
	if !declaresAudit() {
		return ""
	}
	var text strings.Builder
	for _, d := range files {
		fmt.Fprintf(&text, "audit \"file\" %q {\n  options { file_path = %q }\n}\n", d.Path(), d.Options["file_path"])
	}
	return text.String()
}

func (r *room) initialize(address string, devices []node.AuditDevice) *servertest.Client {
	root := servertest.NewClient("https://"+address+":8200", r.ca.PEM)
	root.Initialize(r.t)
	root.AwaitServing(r.t)
	root.Write(r.t, "sys/storage/raft/autopilot/configuration", object{"server_stabilization_time": "1s"}, nil)
	if declaresAudit() {
		return root
	}
	for _, d := range devices {
		root.Write(r.t, "sys/audit/"+d.Path(), object{"type": d.Type, "options": d.Options}, nil)
	}
	return root
}

func (r *room) awaitVoters(root *servertest.Client) {
	eventually.True(r.t, "the cluster has three voters", world.Patience, func() bool {
		var state struct{ Data struct{ Voters []string } }
		err := root.Try(http.MethodGet, "sys/storage/raft/autopilot/state", nil, &state)
		return err == nil && len(state.Data.Voters) == 3
	})
}
