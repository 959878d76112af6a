package configure

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/netconf"
	"github.com/strongroom/strongroom/internal/node/networkd"
)

// A DHCP server gives a client with another identity another address, at which the members would not find it. A node
// therefore chooses its identity once. The record outlasts a reset, which deletes the node id.
const (
	dhcpIdentityPath = "/var/lib/hostcheck/dhcp-identity"
	dhcpDropIn       = networkdDirectory + "/80-strongroom.network.d/" + networkd.Prefix + "identity.conf"
)

// The contents of dhcpIdentityPath.
const (
	// identityMAC is for physical machines. The machine ID is the firmware's UUID, which some boards share.
	identityMAC = "mac"
	// identityMachineID is systemd's default, which a platform's data can override.
	identityMachineID = "machine-id"
	// identityEarlier is for a node of a release that always used the machine ID.
	identityEarlier = "earlier"
)

func (nw network) physical() bool { return nw.interfaces != nil && nw.interfaces.Physical }

func (nw network) dhcpIdentity() string {
	content, err := text.ReadFile(filepath.Join(nw.root, dhcpIdentityPath))
	if err != nil {
		return identityEarlier
	}
	return strings.TrimSpace(string(content))
}

// prepareDHCPIdentity chooses the identity if there is none yet, and applies it to the network of the image.
func (nw network) prepareDHCPIdentity() error {
	if _, err := os.Stat(filepath.Join(nw.root, dhcpIdentityPath)); errors.Is(err, fs.ErrNotExist) {
		record := []byte(nw.firstDHCPIdentity() + "\n")
		if err := atomicfile.WriteFile(filepath.Join(nw.root, dhcpIdentityPath), record, 0o644, atomicfile.Durable); err != nil {
			return err
		}
	}
	if nw.dhcpIdentity() != identityMAC {
		return nil
	}
	return nw.writeOrRemove(dhcpDropIn, networkd.ByMAC())
}

func (nw network) firstDHCPIdentity() string {
	_, err := os.Stat(filepath.Join(nw.root, NodeIDPath))
	ranBefore := !errors.Is(err, fs.ErrNotExist)
	switch {
	case ranBefore:
		return identityEarlier
	case nw.physical():
		return identityMAC
	}
	return identityMachineID
}

// fitToMachine applies the kind of the machine and its identity to the network in effect.
func (nw network) fitToMachine(n *netconf.Network) {
	n.Machine = netconf.Machine{Physical: nw.physical(), IdentifiesByMAC: nw.dhcpIdentity() == identityMAC}
	if n.Machine.IdentifiesByMAC {
		n.UsePortAddressesForBonds(nw.linksWithDrivers())
	}
}
