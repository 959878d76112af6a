package machines

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/node/hclfile"
)

// derivation completes the node.hcl of each machine. It adds only what is missing, so a file that states everything keeps
// its digest. The order of the machine blocks has no effect.
type derivation struct {
	variant
	members         []member
	adopted         bool
	admitsOperators bool
	credentials     map[string]credential.Versions // by the machine's name
}

// variant is all that node.hcl depends on besides the inventory and the image.
type variant struct {
	purpose purpose
	keys    keys.NodeSettings
	founder founder // zero: no bootstrap block is added
	// leaving are the hosts of members whose machine blocks were deleted.
	leaving []string
	// isCompared leaves out the derived peer_networks, which the applied settings do not record.
	isCompared bool
}

// purpose says what a node with an empty disk does.
type purpose int

const (
	toStart purpose = iota
	toJoin
	toRestore
)

// complete is for [inventory.Inventory.Complete].
func (d derivation) complete(index int, stated []byte) (content []byte, origins []int) {
	doc := parseDocument(stated)
	m := d.members[index]
	addAddresses(doc.root, m)
	completeNetwork(doc.root, m)
	leaders := d.completeJoin(doc.root)
	d.admitPeers(doc.root.child("firewall"), m, leaders)
	d.admitOperators(doc.root)
	d.addKeys(doc.root)
	for _, comment := range d.credentials[m.name].Comments() {
		doc.root.add("%s", comment)
	}
	if d.founder.Name == m.name {
		addBootstrap(doc.root, d.founder.FirstShares)
	}
	return doc.result()
}

func addAddresses(root *section, m member) {
	if m.host == "" {
		return
	}
	if !root.has("api_addr") {
		root.add("api_addr = %q", m.apiAddr)
	}
	if !root.has("cluster_addr") {
		root.add("cluster_addr = %q", m.clusterAddr)
	}
}

// mainInterface labels the interface that gets the machine's address.
const mainInterface = "main"

// completeNetwork lets a machine's own network block replace the shared one.
func completeNetwork(root *section, m member) {
	blocks := root.children("network")
	if len(blocks) == 2 && m.hasOwnNetwork {
		blocks[0].remove()
		blocks = blocks[1:]
	}
	statesAll := m.isLongForm && m.hasOwnNetwork
	if len(blocks) != 1 || !m.prefix.IsValid() || statesAll {
		return
	}
	network := blocks[0]
	if !network.has("hostname") && !m.isLongForm {
		network.add("hostname = %q", m.name)
	}
	for _, link := range network.children("ethernet", "bond", "vlan") {
		if !slices.Contains(link.block.Labels, mainInterface) {
			continue
		}
		if link.block.Type == "ethernet" && !link.has("match") {
			link.add("match { macaddress = %q }", m.mac)
		}
		if !link.has("addresses") && !usesDHCP(link, m.prefix.Addr()) {
			link.add("addresses = [%q]", m.prefix)
		}
		if m.gateway != "" {
			setGateway(link, m.gateway)
		}
	}
}

// setGateway replaces the default route of the gateway's address family.
func setGateway(link *section, gateway string) {
	for _, route := range link.children("route") {
		isDefault := route.value("to") == "default" || strings.HasSuffix(route.value("to"), "/0")
		hasSameFamily := strings.Contains(route.value("via"), ":") == strings.Contains(gateway, ":")
		if isDefault && hasSameFamily {
			route.remove()
		}
	}
	link.add("route {\nto = \"default\"\nvia = %q\n}", gateway)
}

func usesDHCP(link *section, address netip.Addr) bool {
	key := "dhcp6"
	if address.Is4() {
		key = "dhcp4"
	}
	isOn, _ := hclfile.ParseBool(link.value(key))
	return isOn
}

// statesMembers reports whether a join block says itself how to find the members.
func statesMembers(join *section) bool { return join.has("leader", "auto_join", "srv") }

// completeJoin returns the machines that it has added. A node that lists all machines initialises a cluster only after each
// of them has said that it has none.
func (d derivation) completeJoin(root *section) (added []member) {
	join := root.child("join")
	standsAlone := len(d.members) == 1 && join == nil && !root.child("firewall").has("hide_uninitialised")
	var leaders []string
	for _, m := range d.members {
		isStated := slices.ContainsFunc(join.children("leader"), func(l *section) bool { return m.isAt(l.value("address")) })
		joinsOldServers := d.adopted && !m.isLongForm && !isStated
		if m.host != "" && (!statesMembers(join) || joinsOldServers) {
			added = append(added, m)
			leaders = append(leaders, fmt.Sprintf("leader { address = %q }", m.apiAddr))
		}
	}
	lines := strings.Join(unique(leaders), "\n")
	switch {
	case standsAlone, len(added) == 0:
		return nil
	case join == nil:
		root.add("join {\n%s\n}", lines)
	default:
		join.add("%s", lines)
	}
	return added
}

// admitPeers lists the machines one by one, because their networks may contain clients. Members admit those networks too,
// so that one which is down during a change admits a new machine.
func (d derivation) admitPeers(firewall *section, self member, leaders []member) {
	stated := firewall.list("cluster_peers")
	var hosts, networks []string
	need := func(m member, url string) {
		if host := node.Host(url); excludes(stated, host) {
			hosts = append(hosts, host)
			networks = append(networks, m.networkOf(host))
		}
	}
	for _, m := range leaders {
		need(m, m.apiAddr)
	}
	for _, m := range d.members {
		if m.name != self.name || !m.isLongForm {
			need(m, m.clusterAddr)
		}
	}
	firewall.setList("cluster_peers", admitting(stated, slices.Concat(unique(hosts), d.leaving)))
	if !d.isCompared {
		isHost := func(network string) bool { return slices.Contains(hosts, network) }
		firewall.setList("peer_networks", admitting(firewall.list("peer_networks"), slices.DeleteFunc(unique(networks), isHost)))
	}
}

func (d derivation) admitOperators(root *section) {
	if !d.admitsOperators {
		return
	}
	firewall := root.child("firewall")
	for _, key := range []string{"api_clients", "monitoring"} {
		firewall.setList(key, admitting(firewall.list(key), root.child("operator").list("clients")))
	}
}

func (d derivation) addKeys(root *section) {
	backup := root.child("snapshot")
	backup.setList("recipients", d.keys.Backup.Complete(backup.list("recipients")))

	recovery := root.child("recovery")
	recovery.setList("recipients", d.keys.Recovery.Complete(recovery.list("recipients")))

	api := root.child("operator")
	revoked := api.list("revoked")
	api.setList("revoked", append(revoked, d.keys.Unrevoked(revoked)...))
}

// bootstrapBlock lets a member stay sealed for 30 days before autopilot removes it.
const bootstrapBlock = `bootstrap {
here = true
threshold = %d
nodes = [%q]
%s
provisioner { age = %q }
login "` + clusterdir.AdminLogin + `" {
policy = "admin"
names = ["*.` + node.AdminDomain + `"]
}
login "` + clusterdir.BreakGlassLogin + `" {
policy = "break-glass"
names = ["*.` + node.BreakGlassDomain + `"]
}
autopilot {
cleanup_dead_servers = true
dead_server_last_contact_threshold = "720h"
}
}`

func addBootstrap(root *section, first keys.FirstShares) {
	var shares []string
	for _, h := range first.Roster.Holders {
		shares = append(shares, fmt.Sprintf("share %q { age = %q }", h.Name, h.Key))
	}
	hostname := root.child("tls").child("issuer").value("names")
	root.add(bootstrapBlock, first.Roster.Threshold, hostname, strings.Join(shares, "\n"), first.Provisioner)
}
