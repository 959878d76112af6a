package clusterdir

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

func TestNodesThatAreTooOldHaveOneFaultAndAreNotLost(t *testing.T) {
	var v View
	for _, name := range []string{"vault-1", "vault-2"} {
		n := Node{Node: &nodeclient.Node{Address: name + ":9811"}, Name: name, Err: feature.Level(0).Check("the node")}
		if n.IsUnreachable() {
			t.Errorf("%s could be replaced as a lost machine", name)
		}
		v.Nodes = append(v.Nodes, n)
	}
	lines := v.Diagnose("prod").Lines()
	if len(lines) != 1 || !strings.Contains(lines[0], "vault-1, vault-2") || !strings.Contains(lines[0], "upgrade through release 0.6.0") {
		t.Errorf("got %q", lines)
	}
}
