package machines

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const inventoryFile = "libvirt.hcl"

// site is a directory and one of its admins. It connects to nothing.
type site struct {
	clusterdir.Access
	t       *testing.T
	dir     clusterdir.Directory
	image   validate.Image
	secrets map[string][]byte
}

func (*site) Person() (string, operator.Role) { return "alice", operator.Admin }

func (s *site) ReadSecret(name string) ([]byte, error) { return bytes.Clone(s.secrets[name]), nil }

// oldSite is as the release cbeeee6f wrote it, before its first start.
func oldSite(t *testing.T) *site {
	dir := clusterdir.Directory(surface.Directory(t, "cbeeee6f/directories/vm"))
	s := &site{t: t, dir: dir, image: must.Get(bake.Expected(dir))}
	s.remove(clusterdir.RecordFile)
	return s
}

// newSite has the same machines and people.
func newSite(t *testing.T) *site {
	s := oldSite(t)
	settings := clusterdir.Settings{Cluster: "prod", Hostname: "vault.example.net", Server: "vault", Nodes: 3, Answers: map[string][]string{
		AddressFlag: {"192.0.2.11/24"}, GatewayFlag: {"192.0.2.1"}, DNSFlag: {"192.0.2.1"}, NTPFlag: {"192.0.2.1"},
		ClientsFlag: {"192.0.2.0/24"}, OperatorsFlag: {"203.0.113.5"},
	}}
	layout := Layout{File: inventoryFile, Top: `disk = "id:a"`, Image: clusterdir.ImageDraft{EncryptedData: true}}
	for _, m := range s.open().Written.Machines {
		layout.Hardware = append(layout.Hardware, Hardware{MAC: m.MAC})
	}
	s.write(inventoryFile, string(must.Get(Draft(settings, layout)).Files[inventoryFile]))
	s.write(clusterdir.BackupPublicKey, newKey())
	s.write(clusterdir.RecoveryPublicKey, newKey())
	s.write(clusterdir.ThresholdFile, "2\r\n")
	return s
}

func newKey() string { return must.Get(agekey.Generate()).Recipient().String() }

func (s *site) read(name string) string { return string(must.Get(os.ReadFile(s.dir.Path(name)))) }

func (s *site) remove(name string) { must.NoError(s.t, os.Remove(s.dir.Path(name))) }

func (s *site) write(name, content string) {
	must.NoError(s.t, os.MkdirAll(filepath.Dir(s.dir.Path(name)), 0o755))
	must.NoError(s.t, os.WriteFile(s.dir.Path(name), []byte(content), 0o644))
}

func (s *site) edit(pattern, replacement string) {
	s.t.Helper()
	before := s.read(inventoryFile)
	after := regexp.MustCompile(pattern).ReplaceAllString(before, replacement)
	if after == before {
		s.t.Fatalf("the inventory lacks %s", pattern)
	}
	s.write(inventoryFile, after)
}

// add appends a fourth machine.
func (s *site) add(name, lines string) {
	s.edit(`\z`, fmt.Sprintf("machine %q {\nmac = \"02:00:00:00:00:04\"\n%s\n}\n", name, lines))
}

const longForm = "node {\napi_addr = \"https://192.0.2.14:8200\"\ncluster_addr = \"https://192.0.2.14:8201\"\n}"

func (s *site) open() *Inventory { return must.Get(Open(s.dir, inventoryFile, s.image)) }

func (s *site) run() *clusterdir.Run {
	return &clusterdir.Run{Dir: s.dir, Provider: s.open(), Access: s, Say: func(string) {}}
}

func (s *site) forNew() *inventory.Inventory {
	return must.Get(s.open().ForNewMachines(&clusterdir.Run{Dir: s.dir}))
}

// seed hands the seeds out, and returns the nodes as they would serve.
func (s *site) seed() (nodes []clusterdir.Node) {
	inv := s.forNew()
	members := &operator.Members{}
	for _, m := range inv.Machines {
		members.List = append(members.List, operator.Member{NodeID: m.Name, Host: m.Address})
		status := &operator.NodeStatus{ConfigDigest: node.Digest(m.NodeHCL), Members: members, Server: operator.ServerStatus{State: operator.ServerStandby}}
		status.Image.FeatureLevel = feature.Current
		nodes = append(nodes, clusterdir.Node{Node: &nodeclient.Node{Address: m.Address + ":9811"}, Name: m.Name, Status: status})
	}
	must.NoError(s.t, s.open().RecordSeeds(inv, clusterdir.Names(nodes)...))
	return nodes
}

func (s *site) start() []clusterdir.Node {
	nodes := s.seed()
	must.NoError(s.t, s.dir.UpdateRecord(func(r *clusterdir.Record) { r.ClusterID = "id" }))
	return nodes
}

func (s *site) nodeConfig(n clusterdir.Node) []byte {
	return must.Get(s.open().NodeConfig(s.t.Context(), &clusterdir.Run{Dir: s.dir}, n))
}

func (s *site) differences() derived.Differences {
	return must.Get(derived.Compare(s.run(), clusterdir.View{}))
}

func (s *site) founders() (names []string) {
	for _, m := range s.forNew().Machines {
		if m.Config.Bootstrap != nil {
			names = append(names, m.Name)
		}
	}
	return names
}

func expect(t *testing.T, got any, pattern string) {
	t.Helper()
	if err, ok := got.(error); ok {
		got = hints.Render(err)
	}
	if !regexp.MustCompile("(?s)" + pattern).MatchString(fmt.Sprint(got)) {
		t.Errorf("got %v, want %s", got, pattern)
	}
}

const none = `^(\[\]|<nil>)$`
