package configure_test

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestClientsReachOnlyAnInitialisedServer(t *testing.T) {
	text := strings.Replace(config, "firewall {", `join { srv = "_vault._tcp.example.net" }
	firewall {
		public_api         = true
		api_clients        = ["10.0.0.0/8", "172.16.0.0/12", "2001:db8::/32"]
		load_balancers     = ["10.2.0.0/24"]
		cluster_peers      = ["10.1.0.0/24", "10.3.0.7"]
		peer_networks      = ["10.4.0.0/24"]`, 1)
	o, fw, _ := machine(t, nodetest.Credentials(certtest.NewCA(t, certtest.Today()), text, "node.example"))
	// Of the clients, only the operator at the address in monitoring stays.
	const closed, open = "[1 0 0 0 2 3 1]", "[2 1 1 1 1 3 3]"
	names := []string{"api_clients4", "api_clients6", "public_api4", "load_balancers4", "monitoring4", "cluster_peers4", "api_peers4"}
	expect := func(when, want string) {
		t.Helper()
		var sizes []int
		for _, name := range names {
			sizes = append(sizes, fw.elements(name))
		}
		if fmt.Sprint(sizes) != want {
			t.Errorf("%s, %v have the sizes %v, want %s", when, names, sizes, want)
		}
	}
	machines := []netip.Addr{netip.MustParseAddr("10.3.0.7")}
	hidden := configure.Hidden{Root: o.Root, Firewall: fw, Machines: func() []netip.Addr { return machines }}
	reveal := func(data node.ServerData) bool {
		return must.Get(hidden.Follow(func() node.ServerData { return data }))
	}

	must.Get(configure.Run(t.Context(), o))
	reveal(node.NoData)
	expect("on a new node", closed)
	machines = append(machines, netip.MustParseAddr("10.1.0.12"))
	reveal(node.NoData)
	expect("when the join block has led to a machine", "[1 0 0 0 2 3 2]")
	machines = machines[:1]
	reveal(node.ForeignData)
	expect("when a stranger has initialised the server", "[1 0 0 0 2 3 0]")
	if first, second := reveal(node.OwnData), reveal(node.OwnData); !first || second {
		t.Error("the firewall must open exactly once")
	}
	expect("after the initialisation", open)

	put(t, o.Root, node.MemberPath, "{}")
	must.Get(configure.Run(t.Context(), o))
	expect("when a member boots", open)
	reveal(node.UnknownData)
	expect("while its server does not answer", open)
	reveal(node.NoData)
	expect("when a member has lost its data", closed)

	must.NoError(t, cluster.Forget(o.Root+cluster.DefaultStateDir, "id"))
	must.Get(configure.Run(t.Context(), o))
	expect("after a reset", closed)
	reveal(node.OwnData)
	if fw.elements("egress4") != -1 {
		t.Error("the agent takes away what configure may have allowed for a download")
	}

	must.Get(hidden.Follow(func() node.ServerData {
		put(t, o.Credentials, "strongroom.node.hcl", strings.Replace(text, "public_api", "hide_uninitialised = false\npublic_api", 1))
		must.Get(configure.Run(t.Context(), o))
		return node.NoData
	}))
	reveal(node.NoData)
	expect("when hiding is turned off while the agent asks the server", open)
}

func TestANodeWithoutAJoinBlockCannotBeHiddenFromItsOperators(t *testing.T) {
	text := strings.Replace(config, "firewall {", "firewall {\n# strongroom: hide_uninitialised", 1)
	o, _, _ := machine(t, nodetest.Credentials(certtest.NewCA(t, certtest.Today()), text, "node.example"))
	if _, err := configure.Run(t.Context(), o); err == nil || !strings.Contains(hints.Render(err), "requires a join block") {
		t.Errorf("got %v", err)
	}
}
