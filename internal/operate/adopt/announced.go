package adopt

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/addresstemplate"
	"github.com/strongroom/strongroom/internal/vault"
)

// addressInNetwork is the example of a template that does not depend on the names or the order of interfaces.
const addressInNetwork = `{{ GetAllInterfaces | include "network" "10.1.2.0/24" | attr "address" }}`

var (
	usesInterfaceName = regexp.MustCompile("GetInterfaceIP|(?i)[\"`,][ +-]*name[\"`,]")
	usesOneAddress    = regexp.MustCompile("(?i)include\\s+[\"`]address")
	sortsByRoute      = regexp.MustCompile("(?i)sort\\s+[\"`][^\"`]*default")
)

// checkAnnounced asks for api_addr or cluster_addr if its template would not select the right address on a node.
func checkAnnounced(p *planner, k *item) {
	host, port := splitAddress(k.value())
	if k.answered || !node.Templated(host) {
		return
	}
	ask := func(why string) {
		k.ask(why+" Select the node's address by its network.", httpsURL(addressInNetwork, port))
	}
	_, err := addresstemplate.Sample(host)
	switch {
	case err != nil || sortsByRoute.MatchString(host):
		ask("A node cannot evaluate the template " + host + ".")
	case usesInterfaceName.MatchString(host):
		ask("The template " + host + " depends on the name of an interface. A node's ports have predictable names such as enp0s1, " +
			"and are never renamed. Repeat the template only if a node has that interface.")
	case usesOneAddress.MatchString(host):
		ask("The template " + host + " may fit only the old member.")
	case p.usesTwoNetworks():
		ask("The member announces " + hostOf(p.oldAPIAddr) + " to clients and " + hostOf(p.oldClusterAddr) + " to other members, and " +
			privateAddress + " would give a node one address for both.")
	case strings.Trim(host, "{} ") != "GetPrivateIP":
		p.find(Change, k.path(), "A node evaluates the template "+host+" on its own interfaces, and does not start without a result.",
			"Check that the template selects exactly one address on each node, or pass --set "+k.path()+"=URL.")
	}
}

// usesTwoNetworks reports whether the member announces two private addresses of its own.
func (p *planner) usesTwoNetworks() bool {
	if c := p.in.Cluster; c != nil && vault.SharesAddress(c.members, p.oldAPIAddr) {
		return false
	}
	api := hostOf(p.oldAPIAddr)
	cluster := hostOf(p.oldClusterAddr)
	return api != cluster && isPrivate(api) && isPrivate(cluster)
}

func explainAPIAddr(p *planner, k *item) {
	oldHost, oldPort := splitAddress(p.oldAPIAddr)
	host, port := splitAddress(k.value())
	if host != oldHost {
		p.find(Change, k.path(), oldHost+" was taken for the address of one member, so each node announces its own private address.",
			"Include that address in each node's certificate. To announce a load balancer or a name instead, pass --set api_addr=URL.")
	}
	oldPort = cmp.Or(oldPort, "443")
	if oldPort != port {
		p.find(Change, k.path(), "The member announces port "+oldPort+", which something forwards to its listener. A node announces "+
			"the listener's port, "+port+".", "If a load balancer forwards the port, pass its URL with --set api_addr=URL.")
	}
}

func explainClusterAddr(p *planner, k *item) {
	old := cmp.Or(hostOf(p.oldClusterAddr), "the address that the server had derived")
	p.find(Change, k.path(), "Each node announces "+k.value()+" to the other members, in place of "+old+". GetPrivateIP prefers the "+
		"interface with the default route.", "If the members use another network, pass --set "+
		hints.Quote("cluster_addr="+httpsURL(addressInNetwork, cmp.Or(p.Parameters["cluster_port"], "8201")))+".")
}

// announceUsualPort keeps the announced addresses valid for an image that refuses the old value of a parameter.
func (p *planner) announceUsualPort(parameter string) {
	key := map[string]string{"api_port": "api_addr", "cluster_port": "cluster_addr"}[parameter]
	if host := hostOf(p.node.get(key)); node.Templated(host) && !p.node.key(key).answered {
		p.node.set(key, httpsURL(host, p.table.Parameters[parameter]))
	}
}
