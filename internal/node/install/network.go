package install

import (
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/netconf"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/networkd"
)

// NetworkCredential is the file on a virtual medium that describes the installer's network. The boot stub copies it
// from /loader/credentials, so the installer needs no driver for the medium. It is as little trusted as DHCP.
const NetworkCredential = "network.cred"

const (
	credentialsDir = ".extra/global_credentials"
	networkdDir    = "run/systemd/network"
	// machinePrefix begins the first line of the credential, which ends with the machine's MAC address.
	machinePrefix = "# machine "
)

// NetworkFile returns the [NetworkCredential] of a machine: the network block of its node.hcl, and nothing else of it.
func NetworkFile(mac string, nodeHCL []byte) ([]byte, error) {
	block, err := node.BlockText("node.hcl", nodeHCL, "network")
	if err != nil {
		return nil, err
	}
	if block == nil {
		return nil, errors.New("node.hcl has no network block")
	}
	return fmt.Appendf(nil, "%s%s\n%s\n", machinePrefix, mac, block), nil
}

// SetUpNetwork writes the configuration of systemd-networkd below root.
func SetUpNetwork(root string, o Order, links []netconf.Link, log func(string)) error {
	n := chooseNetwork(root, o, links, log)
	// Boards with equal UUIDs have one machine id, and would share a lease if they were known by that.
	n.Machine = netconf.Machine{Physical: true, IdentifiesByMAC: true}
	n.UsePortAddressesForBonds(links)
	files := networkd.Files(n)
	files["80-strongroom.network.d/90-installer.conf"] = networkd.ByMAC()
	for name, content := range files {
		path := filepath.Join(root, networkdDir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// chooseNetwork goes on after a mistake, because "imagebuild rack" can explain it once the installer calls.
func chooseNetwork(root string, o Order, links []netconf.Link, log func(string)) *netconf.Network {
	own, err := networkOfMedium(root, links)
	if err != nil {
		log("warning: " + hints.Render(err))
	}
	switch {
	case own != nil:
		log("using the network block on the medium")
		return own
	case o.VLAN != 0:
		log(fmt.Sprintf("using DHCP in VLAN %d on every port", o.VLAN))
		return onEveryPort(o.VLAN, links)
	}
	log("using DHCP on every port")
	return &netconf.Network{}
}

// networkOfMedium returns nil if the medium describes no network.
func networkOfMedium(root string, links []netconf.Link) (*netconf.Network, error) {
	content, err := text.ReadFileUpTo(filepath.Join(root, credentialsDir, NetworkCredential), node.MaxConfigSize)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	first, _, _ := strings.Cut(string(content), "\n")
	mac := strings.TrimPrefix(first, machinePrefix)
	// The wrong machine would take the address away from the right one, which may be a running member.
	if !slices.ContainsFunc(links, func(l netconf.Link) bool { return l.MAC != "" && l.MAC == mac }) {
		return nil, hints.With(fmt.Errorf("the network on the medium is for the machine with the MAC address %.20q", mac),
			"correct mac or the BMC's address in the inventory; if the port is missing, the image lacks its driver or firmware")
	}
	n := node.ParseNetwork(content, node.Image{})
	if n == nil {
		return nil, hints.With(errors.New("the network block on the medium is not valid for this image"),
			"use the imagebuild that has baked the image")
	}
	return n, nil
}

// onEveryPort asks for DHCP in a VLAN on each port, because nobody knows which of them has the cable.
func onEveryPort(tag int, links []netconf.Link) *netconf.Network {
	n := &netconf.Network{}
	for i, l := range links {
		if l.Kind != "" || isLoopback(l) {
			continue
		}
		n.Ethernets = append(n.Ethernets, netconf.Ethernet{ID: l.Name})
		n.VLANs = append(n.VLANs, netconf.VLAN{ID: fmt.Sprintf("vlan%d.%d", tag, i), Link: l.Name, Tag: tag,
			Settings: netconf.Settings{DHCP4: true, DHCP6: true}})
	}
	return n
}

func isLoopback(l netconf.Link) bool { return l.Name == "lo" }

// DescribeLinks says which interfaces have a link, and which addresses they have.
func DescribeLinks(links []netconf.Link) string {
	var parts []string
	for _, l := range links {
		usable := slices.DeleteFunc(slices.Clone(l.Addresses), func(p netip.Prefix) bool { return p.Addr().IsLinkLocalUnicast() })
		switch {
		case isLoopback(l):
		case !l.Carrier:
			parts = append(parts, fmt.Sprintf("%s %s has no link", l.Name, l.MAC))
		case len(usable) == 0:
			parts = append(parts, fmt.Sprintf("%s %s has a link, and no address", l.Name, l.MAC))
		default:
			parts = append(parts, fmt.Sprintf("%s %s has the addresses %v", l.Name, l.MAC, usable))
		}
	}
	if len(parts) == 0 {
		return hints.Text("the machine shows no network port", "bake a metal profile, with network_firmware = true")
	}
	return strings.Join(parts, "; ")
}
