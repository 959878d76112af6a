package adopt

// needs is what one part of a cluster requires of the machine and its network. It contains no secrets.
type needs struct {
	user      string // a setting, a mount or one of its entries: "database/config/orders"
	endpoints []endpoint
	implied   bool     // node.hcl names the endpoints, so strict egress allows them without a rule
	unknown   []string // the services whose hosts are not known
	caveats   []caveat
}

// caveat is a way in which a node differs from an old member.
type caveat struct {
	level           Level
	problem, remedy string
}

var (
	onTheMember = caveat{Blocker,
		"The address is that of the member itself, and a node runs no program besides the server.",
		"Use the address of a service on another machine."}
	ownAPI = caveat{Change,
		"The server connects to its own API over the loopback interface.",
		"Use https, and include that host in each node's certificate."}
	machineIdentity = caveat{Change,
		"Without credentials of its own, this uses the identity of the machine, or credentials from the server's environment or " +
			"home directory. A node has only the identity of its own instance.",
		"Give the nodes' instances the same permissions. Outside that cloud, configure credentials, and run the command " +
			"again, because a login with credentials can need another outbound rule. Pass those of a seal with --set."}
	podIdentity = caveat{Change,
		"In a pod, the server takes the address, the CA or the token that this configuration lacks from its service account. A node is not a pod.",
		"If the members run in Kubernetes, write all three into the configuration, and set disable_local_ca_jwt."}
	localFile = caveat{Change,
		"The configuration names a file on the member, which a node does not have.",
		"Put the content into the mount's configuration, or bake a CA certificate into /etc/ssl/certs and name it there (see imagebuild help packer)."}
)

// reach adds addresses, each a URL or HOST[:PORT]. usualPort is for those that state neither a port nor a known scheme.
func (n *needs) reach(usualPort string, addresses ...string) {
	for _, address := range addresses {
		if address != "" {
			n.add(parseEndpoints(address, usualPort))
		}
	}
}

func (n *needs) https(addresses ...string) { n.reach("443", addresses...) }

// add takes the result of a parser, which is empty if the text was not understood.
func (n *needs) add(endpoints []endpoint) {
	if len(endpoints) == 0 {
		n.ask("an address whose host and port could not be determined")
	}
	n.endpoints = append(n.endpoints, endpoints...)
}

func (n *needs) ask(service string) { n.unknown = append(n.unknown, service) }

func (n *needs) note(c caveat) { n.caveats = append(n.caveats, c) }
