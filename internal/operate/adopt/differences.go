package adopt

import (
	"cmp"
	"strings"

	"github.com/strongroom/strongroom/internal/vault"
)

// This file contains the checks and the explanations of [meanings], except those of the announced addresses.

var (
	hostName = caveat{Change,
		"With this value, metrics or responses contain the host name. A node takes its name from its platform or its network block.",
		"Adapt the dashboards, alerts and clients that expect the names of the old members."}
	sharedLabel = caveat{Change,
		"The value comes from one member, and every node will report it.",
		"If it describes that member, such as its name or its zone, remove it or use a copy of node.hcl for each node."}
	slotNumber = caveat{Change,
		"The HSM's library numbers the slots on each machine, so the number can select another token on a node.",
		"Select the token by its label: --set seal.slot= --set seal.token_label=LABEL."}
	fixedVersion = caveat{Change,
		"Every node will report this version to Autopilot, whichever release its image contains.",
		"Remove the key after the move, or raise it with each new image."}
	unexpanded = caveat{Change,
		"The value looks like a variable or a template. A node takes it literally.",
		"If something replaces it before an old member starts, pass the result with --set."}
)

// differs reports a caveat, unless the operator has chosen the value.
func differs(c caveat) func(*planner, *item) {
	return func(p *planner, k *item) {
		if !k.answered && k.value() != "" {
			p.warn(k.subject(), c)
		}
	}
}

func differsIf(value string, c caveat) func(*planner, *item) {
	return func(p *planner, k *item) {
		if k.value() == value {
			differs(c)(p, k)
		}
	}
}

// checkLabel reports a text that contains the name or the address of the old member.
func checkLabel(p *planner, k *item) {
	for _, name := range []string{hostOf(p.oldClusterAddr), hostOf(p.oldAPIAddr), p.original.first("storage").get("node_id")} {
		if name != "" && strings.Contains(k.value(), name) {
			differs(sharedLabel)(p, k)
		}
	}
}

// namesService checks the address of a service that strict egress allows by itself. The default user is the setting.
func namesService(user string) func(*planner, *item) {
	return func(p *planner, k *item) {
		n := p.user(cmp.Or(user, k.subject()))
		n.implied = true
		n.https(k.value())
	}
}

func checkStackdriver(p *planner, _ *item) {
	n := p.user("Stackdriver")
	n.https("monitoring.googleapis.com")
	n.note(machineIdentity)
}

// checkLeader adds a rule for a load balancer. firewall.cluster_peers need not contain its addresses, and opens no other
// port than the members'.
func checkLeader(p *planner, k *item) {
	host, port := splitAddress(k.value())
	mayBeBalancer := k.answered || p.in.Cluster != nil && vault.SharesAddress(p.in.Cluster.members, k.value())
	if port != p.apiPort() || mayBeBalancer && !isIP(host) {
		p.connects("join", k.value())
	}
	p.checkName("join", host)
}

func checkDiscovery(p *planner, k *item) {
	p.find(Change, k.subject(), "A node searches with the identity of its instance, and finds only machines that match auto_join.",
		"Allow that identity to list the instances, and make sure that the query matches both the old members and the nodes.")
	if port := cmp.Or(k.parent.get("port"), "8200"); port != p.apiPort() {
		p.find(Change, "join.port", "auto_join uses port "+port+", but a node's firewall opens the members' API at port "+p.apiPort()+".",
			"Pass --set join.port="+p.apiPort()+", or add a rule to firewall.egress.")
	}
}

func checkProxies(p *planner, k *item) {
	for _, proxy := range elements(k.value()) {
		host, _, _ := strings.Cut(proxy, "/")
		if isLocal(host) || p.isOldMember(host) {
			p.find(Change, k.subject(), "The listener trusts a proxy at "+proxy+", on the member itself. A node runs no proxy.",
				"Run the proxy on another machine, and pass its address with --set "+k.path()+"=ADDRESS.")
		}
	}
}

// reportedByItsStep marks a key whose step makes the finding, because that takes more than the key's value.
func reportedByItsStep(*planner, *item) {}

// fromTheCluster marks a value that follows from the cluster's data, which all members share.
func fromTheCluster(*planner, *item) {}

func statesDefault(p *planner, k *item) {
	p.statedDefaults = append(p.statedDefaults, k.path()+" = "+quote(k.value()))
}

func explainHSTS(p *planner, k *item) {
	p.find(Change, k.subject(), "node.hcl adds the header Strict-Transport-Security (HSTS) with "+quote(k.value())+
		", which the server sends by default. A node's own default lacks includeSubDomains.",
		"If browsers must reach names below the cluster's without TLS, remove the header from node.hcl.")
}

func explainStrictEgress(p *planner, k *item) {
	p.find(Change, k.path(), "A node connects only to the members, to the hosts in firewall.egress, and to those that node.hcl "+
		"implies, such as the seal's. Strict egress allows the implied hosts by name and port.",
		"`imagebuild node check --format json` lists the implied hosts. If the old members use a proxy, "+
			"pass --set proxy.url=URL (see imagebuild help node-proxy).")
}
