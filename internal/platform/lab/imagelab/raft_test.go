package imagelab

import (
	"bytes"
	"net/netip"
	"testing"

	"github.com/strongroom/strongroom/internal/platform/lab/network"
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

func TestWriteStatus(t *testing.T) {
	var b bytes.Buffer
	if err := WriteStatus(&b, Status{
		Image: "strongroom-vault 0.1.0", Seal: SealTransit, Initialised: true, Healthy: true, FailureTolerance: 1,
		Nodes: []NodeStatus{
			{Name: "node-1", State: StateRunning, Verdict: "pass at run", Role: "leader", Join: "ready", API: "127.0.0.1:1", Report: "https://127.0.0.1:2/report"},
			{Name: "node-2", State: StateOff, Role: "follower"},
		},
	}); err != nil {
		t.Fatal(err)
	}
	want := `NODE    STATE    VERDICT      RAFT      JOIN   API                  REPORT
node-1  running  pass at run  leader    ready  https://127.0.0.1:1  https://127.0.0.1:2/report
node-2  off      -            follower  -      -                    -

image strongroom-vault 0.1.0; seal transit; cluster healthy, failure tolerance 1
`
	if b.String() != want {
		t.Errorf("got\n%s\nwant\n%s", b.String(), want)
	}
}
