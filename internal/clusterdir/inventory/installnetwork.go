package inventory

import (
	"github.com/strongroom/strongroom/internal/operate/redfish"
)

// InstallsOnNodeNetwork reports whether the installer uses the network block of node.hcl, which only a virtual medium
// can carry.
func (m *Machine) InstallsOnNodeNetwork() bool { return m.InstallNetwork == "node" }

func (inv *Inventory) checkInstallNetworks() {
	const otherwise = `, or set install_network = "dhcp" for this machine`
	for i := range inv.Machines {
		m := &inv.Machines[i]
		at, network := m.at, m.Config.Network
		switch {
		case !m.InstallsOnNodeNetwork():
		case network == nil || len(network.Interfaces()) == 0:
			at.Fail(at.Start(), "add a network block to its node block"+otherwise,
				`install_network is "node", but node.hcl of %s describes no interface`, m.Name)
		case m.BMC == nil:
			at.Fail(at.Start(), "add a bmc block"+otherwise,
				`install_network = "node" requires a virtual medium, and %s has no BMC`, m.Name)
		case m.BMC.Boot != "" && redfish.Method(m.BMC.Boot) != redfish.Medium:
			at.Fail(at.Start(), "remove boot from the bmc block"+otherwise,
				`install_network = "node" requires a virtual medium, and %s boots by %s`, m.Name, m.BMC.Boot)
		}
	}
}
