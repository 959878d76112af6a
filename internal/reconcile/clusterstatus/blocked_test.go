package clusterstatus

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/image/scan"
	"github.com/strongroom/strongroom/internal/node"
)

type siteWithEgress struct {
	site
	entries []string
}

func (s siteWithEgress) Facts() derived.Facts {
	return derived.Facts{Egress: []derived.StatedEgress{{Place: derived.Place{File: "prod/rack.hcl", Line: 7}, Entries: s.entries}}}
}

func TestBlockedConnectionsGetTheNarrowestLineAndNoTask(t *testing.T) {
	to := func(address string, names ...string) []node.BlockedConnection {
		return []node.BlockedConnection{{To: netip.MustParseAddrPort(address), Names: names, Last: time.Now().Add(-5*time.Minute - time.Second)}}
	}
	for name, test := range map[string]struct {
		a, b []node.BlockedConnection
		want []string
	}{
		"a name": {to("10.4.0.7:443", "idp.example.net"), to("[2001:db8::7]:443", "idp.example.net"), []string{
			"of a, b has blocked the server's connection to idp.example.net:443 (10.4.0.7, 2001:db8::7), last 5 min ago.",
			"prod/rack.hcl:7", `[egress = ["db.example.net:5432", "idp.example.net:443"]]`, "imagebuild up "}},
		"two addresses": {to("[2001:db8::7]:636"), to("10.4.0.7:636"), []string{
			"to [2001:db8::7]:636, last", `[egress = ["db.example.net:5432", "10.4.0.7:636", "[2001:db8::7]:636"]]`}},
		"two names for one address": {to("10.4.0.7:443", "a.example.net", "b.example.net"), nil, []string{
			"10.4.0.7:443 (a.example.net, b.example.net)", `"10.4.0.7:443"]`}},
		"a wildcard":        {to("10.4.0.7:443", "*.example.net"), nil, []string{`"db.example.net:5432", "10.4.0.7:443"]`}},
		"a name with HCL":   {to("10.4.0.7:443", `a", "0.0.0.0/0`), nil, []string{`"db.example.net:5432", "10.4.0.7:443"]`}},
		"not applied yet":   {to("10.4.0.7:5432", "db.example.net"), nil, []string{"allows this already", "imagebuild up "}},
		"a member":          {to("192.0.2.2:8201"), nil, nil},
		"no possible entry": {to("224.0.0.251:5353"), to("10.4.0.7:0"), nil},
		"earlier releases":  {},
	} {
		t.Run(name, func(t *testing.T) {
			c := healthyCluster(t)
			c.Nodes[0].Status.Blocked = test.a
			c.Nodes[1].Status.Blocked = test.b
			run := &clusterdir.Run{Dir: c.dir, Provider: siteWithEgress{c.site, []string{"db.example.net:5432"}}, Platforms: c.site.platforms(), Access: reader{}}
			r := summarize(t.Context(), run, c.View, scan.Options{}, sameCopy)
			shown := fmt.Sprint(r.BlockedConnections())
			if len(r.Tasks) > 0 || (r.Blocked == nil) != (test.want == nil) {
				t.Errorf("got %s, and the tasks %v", shown, r.Tasks)
			}
			for _, want := range test.want {
				if !strings.Contains(shown, want) {
					t.Errorf("no %q in %s", want, shown)
				}
			}
		})
	}
}
