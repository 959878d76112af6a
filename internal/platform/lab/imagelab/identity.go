package imagelab

import (
	"fmt"
	"net/netip"
	"strings"

	"github.com/strongroom/strongroom/internal/platform/lab/network"
)

// Identity is what a node's node.hcl and certificate are made from.
type Identity struct {
	Host     string     // "node-1.lab"
	Address  netip.Addr // on the lab's network
	Services Services
	Blocks   []string // further blocks of node.hcl: join, seal, auth
}

// IdentityOf is the identity of a machine with this lease.
func IdentityOf(lease *network.Lease, services Services, blocks ...string) Identity {
	return Identity{Host: lease.Host(), Address: lease.Address, Services: services.withDefaults(), Blocks: blocks}
}

// Config is the node's node.hcl. Forwarded connections come from the gateway, and so do clients, monitoring and load balancers.
func (i Identity) Config() string {
	var b strings.Builder
	fmt.Fprintf(&b, `cluster {
  name = "lab"
}
api_addr     = "https://%[1]s:%[2]d"
cluster_addr = "https://%[1]s:%[3]d"
firewall {
  api_clients    = [%[4]q]
  cluster_peers  = [%[5]q]
  monitoring     = [%[4]q]
  load_balancers = []
  log_receivers  = [%[6]q]
  egress         = [%[6]q]
}
`, i.Host, i.Services.API, i.Services.Raft, network.Gateway, network.Machines, network.Host)
	for _, block := range i.Blocks {
		b.WriteString(block)
	}
	return b.String()
}
