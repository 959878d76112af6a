package clusterdir

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// relocated describes the view of the machines a and b, which were members at the addresses 1 and 2. wanted are their addresses
// in the inventory, and found says which node answers at the addresses 1 to 4.
func relocated(wanted, found string, replaced ...string) string {
	members := &operator.Members{Current: true, List: []operator.Member{{NodeID: "a", Host: "1"}, {NodeID: "b", Host: "2"}}}
	v := View{Location: Location{Nodes: strings.Fields(wanted)}}
	var machines []Placement
	for i, member := range members.List {
		address := v.Location.Nodes[i]
		p := Placement{Name: member.NodeID, MAC: member.NodeID, Address: address, RaftHost: address}
		if address != member.Host {
			p.Earlier = []string{member.Host}
		}
		machines = append(machines, p)
	}
	for _, host := range v.Location.including(machines).Nodes {
		n := Node{Node: &nodeclient.Node{Address: host + ":9811"}, Err: errors.New("no route")}
		if id := string(found[host[0]-'1']); id != "-" {
			n.Err = nil
			n.Status = &operator.NodeStatus{Node: operator.Node{NodeID: id}, MACs: []string{id}, Members: members, Certificate: &operator.Validity{}}
		}
		v.Nodes = append(v.Nodes, n)
	}
	v.relocate(machines, replaced)
	words := []string{fmt.Sprint(len(v.Nodes), " nodes")}
	for _, m := range v.Relocations {
		place := "nowhere"
		if m.Node.Answers() {
			place = "at " + m.Node.Host()
		}
		if m.IsObstructed {
			place += " obstructed"
		}
		words = append(words, m.Name+" "+place)
	}
	return strings.Join(words, ", ")
}

func TestViewFindsEachMachineWhereverItAnswers(t *testing.T) {
	for name, c := range map[string]struct{ wanted, found, want string }{
		"nothing has changed":               {"1 2", "ab--", "2 nodes"},
		"one is to move":                    {"3 2", "ab--", "2 nodes, a at 1"},
		"both have moved":                   {"3 4", "--ab", "2 nodes, a at 3, b at 4"},
		"one is unreachable":                {"3 4", "---b", "2 nodes, a nowhere, b at 4"},
		"the addresses are mixed up":        {"2 1", "ab--", "2 nodes, a at 1 obstructed, b at 2 obstructed"},
		"DHCP has exchanged them":           {"2 1", "ba--", "2 nodes, a at 2, b at 1"},
		"the new ones are mixed up":         {"3 4", "--ba", "2 nodes, a nowhere obstructed, b nowhere obstructed"},
		"a stranger is in the way":          {"3 2", "abx-", "3 nodes, a at 1 obstructed"},
		"a silent member has that address":  {"2 4", "a---", "2 nodes, a at 1 obstructed, b nowhere"},
		"both are off, and are to exchange": {"2 1", "----", "2 nodes, a nowhere obstructed, b nowhere obstructed"},
		"one is off, and is to follow":      {"3 1", "--a-", "2 nodes, a at 3, b nowhere obstructed"},
		"its MAC address and id are new":    {"3 2", "-bx-", "2 nodes, a at 3"},
	} {
		if got := relocated(c.wanted, c.found); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestOnlyAnUnreachableMachineIsReplacedInsteadOfMoved(t *testing.T) {
	for found, want := range map[string]string{"-b--": "2 nodes", "ab--": "2 nodes, a at 1"} {
		if got := relocated("3 2", found, "a"); got != want {
			t.Errorf("%s: got %q, want %q", found, got, want)
		}
	}
}
