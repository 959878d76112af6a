package configure

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/firewall"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/node/render"
)

// firewallSetup decides what may enter and leave the node: it fills the firewall's sets, and sets up the resolver and the proxy.
type firewallSetup struct {
	root    string
	log     *slog.Logger
	sets    firewall.Firewall
	baked   render.Baked
	account string           // the server's
	reader  reference.Reader // for the proxy's credentials
	zone    func() string    // of the cloud
}

func newFirewallSetup(o Options, zone func() string) firewallSetup {
	return firewallSetup{root: o.Root, log: o.Log, sets: o.Firewall, baked: o.Baked, account: o.Server.Account, reader: o.reader(), zone: zone}
}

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
func (f firewallSetup) fillInbound(config *node.Config) error {
	hides := config.Firewall.HideUninitialised
	hidden := *config
	hidden.Firewall = config.FirewallWithoutClients()
	closed := f.inboundSets(&hidden)
	open := slices.Concat(f.inboundSets(config), apiPeerSets(config.Firewall.ClusterPeers.Prefixes()))
	now := open
	if _, err := os.Stat(filepath.Join(f.root, node.MemberPath)); hides && errors.Is(err, fs.ErrNotExist) {
		now = slices.Concat(closed, apiPeerSets(singles(config.Peers.Machines(nil))))
	}
	if err := f.sets.Replace(now); err != nil {
		return err
	}
	// The file comes last, so that the agent corrects whatever it has done with the previous one in the meantime.
	previous, err := readJSON[hiddenSets](f.root, hiddenPath)
	if err != nil || previous == nil && !hides {
		return err
	}
	next := hiddenSets{Run: 1, Hides: hides, Open: withoutEgress(open), Closed: withoutEgress(closed)}
	if previous != nil {
		next.Run = previous.Run + 1
	}
	if err := os.MkdirAll(filepath.Dir(filepath.Join(f.root, hiddenPath)), 0o755); err != nil {
		return err
	}
	return writeJSON(f.root, hiddenPath, next)
}

func (f firewallSetup) inboundSets(config *node.Config) []firewall.Set {
	return slices.Concat(firewall.Sets(config.Firewall), f.listenerSets(config))
}

// apiPeerSets contain those of cluster_peers that may reach the server's API.
func apiPeerSets(peers []netip.Prefix) []firewall.Set { return firewall.Pair("api_peers", peers) }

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
func (f firewallSetup) listenerSets(config *node.Config) []firewall.Set {
	ports := firewall.Set{Name: "listener_ports"}
	for _, l := range config.Listeners(f.baked.APIPort)[1:] {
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

func (f firewallSetup) applyInbound(config *node.Config) error {
	if err := f.fillInbound(config); err != nil {
		return fmt.Errorf("cannot update the firewall sets: %w", err)
	}
	return nil
}

func singles(addresses []netip.Addr) []netip.Prefix {
	var prefixes []netip.Prefix
	for _, a := range addresses {
		prefixes = append(prefixes, netip.PrefixFrom(a, a.BitLen()))
	}
	return prefixes
}
