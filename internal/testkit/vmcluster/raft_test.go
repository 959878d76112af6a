package vmcluster

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestPeerOf(t *testing.T) {
	peers := []Peer{{NodeID: "a", Address: "node-1.lab:8201"}, {NodeID: "b", Address: "10.0.2.66:8201", Voter: true}}
	for name, want := range map[string]string{"node-1": "a", "node-2": "b", "node-3": ""} {
		m := &Member{cluster: &Cluster{}, name: name, lease: &network.Lease{Name: name, Address: netip.MustParseAddr("10.0.2.6" + string(name[5]+4))}}
		if p, ok := m.PeerOf(peers); p.NodeID != want || ok != (want != "") {
			t.Errorf("%s is %+v", name, p)
		}
	}
}

func TestStateSet(t *testing.T) {
	page := []byte("# TYPE hostcheck_join_state gauge\nhostcheck_join_state{hostcheck_join_state=\"join\"} 0\nhostcheck_join_state{hostcheck_join_state=\"ready\"} 1\n")
	if got := StateSet(page, "hostcheck_join_state"); got != "ready" {
		t.Errorf("state %q", got)
	}
	if got := StateSet([]byte("hostcheck_other 1\n"), "hostcheck_join_state"); got != "" {
		t.Errorf("state %q of a page without one", got)
	}
}

// node.hcl of a cluster member has the blocks join, auth and seal.
func TestClusterConfig(t *testing.T) {
	c := &Cluster{services: must.Get(imagelab.ServicesOf(nil)), transit: &imagelab.Transit{}, options: ClusterOptions{Blocks: []string{"telemetry {\n  statsd_address = \"10.0.2.3:8125\"\n}\n"}}}
	for i := range 3 {
		c.members = append(c.members, &Member{cluster: c, lease: &network.Lease{Name: fmt.Sprintf("node-%d", i+1), Address: network.Machines.Addr().Next()}})
	}
	text := imagelab.IdentityOf(c.members[0].lease, c.services, c.Blocks()...).Config()
	config, err := node.Parse(node.CredentialConfig, []byte(text), node.Image{Server: "vault", ClusterPort: imagelab.PortRaft})
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	if len(config.Join.Leaders) != 3 || config.Join.Leaders[2].Address != "https://node-3.lab:8200" || config.Seal.Type != SealTransit ||
		config.Auth == nil || config.Auth.Role != AgentRole {
		t.Errorf("%+v", config)
	}
}
