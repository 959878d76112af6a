//go:build boot && slow

package boot

import (
	"context"
	"fmt"
	"regexp"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const trunkVLAN = 100

// lateBond is a bond with the address that the node first gets from DHCP.
func lateBond(lease *network.Lease) string {
	return fmt.Sprintf(`network {
  hostname    = "late"
  ntp_servers = ["%[3]s"]
  nameservers { addresses = ["%[3]s"] }
  ethernet "only" {
    match { macaddress = "%[1]s" }
  }
  bond "bond0" {
    interfaces = ["only"]
    mode       = "active-backup"
    addresses  = ["%[2]s/24"]
  }
}
`, lease.MAC, lease.Address, network.Gateway)
}

// bondedNetwork is a VLAN over a bond, whose first port carries the traffic. The second VLAN leads nowhere, and makes
// the node route by source address.
func bondedNetwork(lease *network.Lease) string {
	return fmt.Sprintf(`network {
  hostname    = "bonded"
  ntp_servers = ["%[4]s"]
  nameservers {
    addresses = ["%[4]s"]
    search    = ["lab"]
  }
  ethernet "first" {
    match { macaddress = "%[1]s" }
  }
  ethernet "second" {
    match { macaddress = "%[2]s" }
  }
  bond "bond0" {
    interfaces = ["first", "second"]
    mode       = "active-backup"
    primary    = "first"
  }
  vlan "bond0.%[5]d" {
    id        = %[5]d
    link      = "bond0"
    addresses = ["%[3]s/24", "2001:db8::7/64"]
    route {
      to  = "default"
      via = "%[4]s"
    }
  }
  vlan "other" {
    id        = 200
    link      = "bond0"
    mtu       = 1400
    addresses = ["192.0.2.7/24"]
  }
}
`, lease.MAC, qemu.SecondMAC(lease), lease.Address, network.Gateway, trunkVLAN)
}

// platformNetwork is the network data of a platform for a VLAN. The node has no port eth0, and can use only three DNS servers.
func platformNetwork(lease *network.Lease) []byte {
	return fmt.Appendf(nil, `version: 2
ethernets:
  eth0: {dhcp4: "false"}
vlans:
  servers:
    id: "%[1]d"
    link: eth0
    addresses: [%[2]s/255.255.255.0]
    gateway4: %[3]s
    nameservers:
      addresses: [%[3]s, 192.0.2.1, 192.0.2.2, 192.0.2.3]
`, trunkVLAN, lease.Address, network.Gateway)
}

// withStrictEgress replaces the lab's rule, which allows every port of the host. The new destinations need not exist.
func withStrictEgress(config []byte) []byte {
	return regexp.MustCompile(`egress += \[.*\]`).ReplaceAll(config, []byte(`egress = ["db.example.net:5432", "10.4.0.7:636"]`))
}

// requireFailover cuts the link that a node with [bondedNetwork] uses.
func requireFailover(t *testing.T, node *imagelab.Node) {
	must.NoError(t, node.SetLink(t.Context(), 0, false))
	await(t, node, "the server on the second port", time.Minute, func(ctx context.Context) error {
		_, _, err := node.Get(ctx, imagelab.PortAPI, "/v1/sys/seal-status")
		return err
	})
	document := awaitReport(t, node, "a report of the degraded bond", func(d *report.Document) bool {
		return controlOf(t, d, "network-links-up").Outcome == control.Fail
	})
	requirePass(t, document)
	requireOutcome(t, document, control.Pass, "network-as-described")
}
