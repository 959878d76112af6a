package node

import (
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/node/hclfile"
)

// wholeSchema is that of OpenBao, which has every seal.
func wholeSchema() hclfile.Schema { return Schema(Image{Server: "openbao", ClusterPort: 8201}) }

func TestOldNodeConfig(t *testing.T) {
	c, err := Parse("node.hcl", surface.Data(t, "node.hcl"), Image{Server: "vault", ClusterPort: 8201})
	if err != nil {
		t.Fatal(err)
	}
	if c.ClusterName != "prod-eu1" || len(c.Join.Leaders) != 2 || c.Seal.Type != "transit" || len(c.Snapshot.Sinks) != 2 || len(c.Retire) != 1 || len(c.Firewall.APIClients) != 2 {
		t.Errorf("it is read as %+v", c)
	}
}
