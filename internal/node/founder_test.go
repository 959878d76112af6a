package node_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func parseWithHost(lines, join string) (*node.Config, error) {
	text := top + join + "\n" + strings.Replace(bootstrapBlock, "here      = true", lines, 1)
	return node.Parse("node.hcl", []byte(text), node.Image{Server: "vault", ClusterPort: 8201})
}

const twoLeaders = `join {
  leader { address = "https://10.1.2.11:8200" }
  leader { address = "https://10.1.2.1:8200" }
}`

func TestOnlyTheNamedHostInitialises(t *testing.T) {
	c := must.Get(parseWithHost(`host = "10.1.2.1"`, twoLeaders))
	if !c.MayInitialise() {
		t.Error("the rules of the bootstrap do not apply to the shared file")
	}
	for _, row := range []struct {
		host, own string
		want      bool
	}{
		{"10.1.2.1", "10.1.2.1", true},
		{"10.1.2.1", "10.1.2.11", false},
		{"2001:DB8:0::1", "[2001:db8::1]", true},
		{"Node-1.example.net", "node-1.example.net", true},
		{"node-1.example.net", "node-2.example.net", false},
	} {
		c.Bootstrap.Host = row.host
		c.ClusterAddr = "https://" + row.own + ":8201"
		if c.IsFounder() != row.want || c.MayInitialise() != row.want {
			t.Errorf("with the host %s, %s initialises: %v", row.host, row.own, !row.want)
		}
	}
}

func TestHostThatNoMemberHasIsRefused(t *testing.T) {
	for _, c := range []struct{ lines, join, want string }{
		{`host = "10.1.2.12"`, twoLeaders, "no leader in the join block has the host"},
		{`host = "10.1.2.11"`, "", "no leader in the join block has the host"},
		{`host = "node-1.example.net"`, twoLeaders, "yields an address"},
		{`host = "https://10.1.2.11:8200"`, twoLeaders, "invalid DNS name or IP address"},
		{"host = \"10.1.2.11\"\nhere = true", twoLeaders, "host excludes here"},
	} {
		if _, err := parseWithHost(c.lines, c.join); !strings.Contains(hints.Render(err), c.want) {
			t.Errorf("%s: got %v, want %q", c.lines, err, c.want)
		}
	}
}
