package configure

import (
	"errors"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/firewall"
)

// hiddenPath contains the [hiddenSets] once a node.hcl of this boot has hidden the server. Only configure writes it.
const hiddenPath = "/run/hostcheck/hidden.json"

// hiddenSets are the sets for an initialised and for an uninitialised server.
type hiddenSets struct {
	Run          int // counts the runs of configure
	Hides        bool
	Open, Closed []firewall.Set // Closed lacks the [apiPeerSets]
}

// fillInbound fills the sets of the firewall block. A node that is not a member admits only the cluster's machines
// and its operators to its server, until the agent calls [Hidden.Follow]. A member never depends on the agent for that.
func (o Options) fillInbound(config *node.Config) error {
	hides := config.Firewall.HideUninitialised
	hidden := *config
	hidden.Firewall = config.FirewallWithoutClients()
	closed := o.inboundSets(&hidden)
	open := slices.Concat(o.inboundSets(config), apiPeerSets(config.Firewall.ClusterPeers.Prefixes()))
	now := open
	if _, err := os.Stat(o.path(node.MemberPath)); hides && errors.Is(err, fs.ErrNotExist) {
		now = slices.Concat(closed, apiPeerSets(singles(config.Peers.Machines(nil))))
	}
	if err := o.Firewall.Replace(now); err != nil {
		return err
	}
	// The file comes last, so that the agent corrects whatever it has done with the previous one in the meantime.
	previous, err := readJSON[hiddenSets](o.Root, hiddenPath)
	if err != nil || previous == nil && !hides {
		return err
	}
	next := hiddenSets{Run: 1, Hides: hides, Open: withoutEgress(open), Closed: withoutEgress(closed)}
	if previous != nil {
		next.Run = previous.Run + 1
	}
	if err := os.MkdirAll(filepath.Dir(o.path(hiddenPath)), 0o755); err != nil {
		return err
	}
	return writeJSON(o.Root, hiddenPath, next)
}

func (o Options) inboundSets(config *node.Config) []firewall.Set {
	return slices.Concat(firewall.Sets(config.Firewall), o.listenerSets(config))
}

// apiPeerSets contain those of cluster_peers that may reach the server's API. The ruleset of a release before 0.6.0 lacks
// them, and admits all peers.
func apiPeerSets(peers []netip.Prefix) []firewall.Set {
	sets := firewall.Pair("api_peers", peers)
	for i := range sets {
		sets[i].Optional = true
	}
	return sets
}

func singles(addresses []netip.Addr) []netip.Prefix {
	var prefixes []netip.Prefix
	for _, a := range addresses {
		prefixes = append(prefixes, netip.PrefixFrom(a, a.BitLen()))
	}
	return prefixes
}

// withoutEgress leaves out the sets to which configure adds a server during a download.
func withoutEgress(sets []firewall.Set) []firewall.Set {
	return slices.DeleteFunc(slices.Clone(sets), func(s firewall.Set) bool { return strings.HasPrefix(s.Name, "egress") })
}

// Hidden is the agent's view of firewall.hide_uninitialised.
type Hidden struct {
	Root     string // "/" on a node
	Firewall firewall.Firewall
	// Machines looks the cluster's machines up, which need to see that the server is not initialised.
	Machines func() []netip.Addr

	run      int // whose sets were applied last
	data     node.ServerData
	machines []netip.Addr
}

// Follow admits the clients to a server with the cluster's data, and keeps them away from any other. It changes nothing
// while the server's state is unknown, and reports whether it has filled the sets.
func (h *Hidden) Follow(state func() node.ServerData) (bool, error) {
	sets, err := readJSON[hiddenSets](h.Root, hiddenPath)
	if sets == nil {
		return false, err
	}
	data := state()
	var machines []netip.Addr
	if data == node.NoData {
		machines = h.Machines()
	}
	isApplied := h.run == sets.Run && h.data == data && slices.Equal(h.machines, machines)
	if data == node.UnknownData || isApplied {
		return false, nil
	}
	wanted := sets.Open
	if sets.Hides && data != node.OwnData {
		wanted = slices.Concat(sets.Closed, apiPeerSets(singles(machines)))
	}
	if err := h.Firewall.Replace(wanted); err != nil {
		return false, err
	}
	h.run = sets.Run
	h.data = data
	h.machines = machines
	return true, nil
}

// listenerSets returns the sets of the firewall with the ports of the further listeners that other machines can reach,
// and with the clients of a public API.
func (o Options) listenerSets(config *node.Config) []firewall.Set {
	ports := firewall.Set{Name: "listener_ports"}
	for _, l := range config.Listeners(o.Baked.APIPort)[1:] {
		if !l.Address.Addr().IsLoopback() {
			ports.Ports = append(ports.Ports, l.Address.Port())
		}
	}
	var public node.Networks
	if config.Firewall.PublicAPI {
		public = node.Networks{"0.0.0.0/0", "::/0"}
	}
	return append([]firewall.Set{ports}, firewall.Pair("public_api", public.Prefixes())...)
}
