package azurecheck

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/platform/preflight/account"
)

// reservedAddresses is the number of addresses that Azure keeps in each range of a subnet.
const reservedAddresses = 5

type link struct{ ID string }

type subnet struct {
	AddressPrefix                 string
	AddressPrefixes               []string
	IPConfigurations, Delegations []link
	NATGateway, RouteTable        link
}

func (s subnet) freeAddresses() int {
	prefixes := s.AddressPrefixes
	if len(prefixes) == 0 {
		prefixes = []string{s.AddressPrefix}
	}
	usable := 0
	for _, prefix := range prefixes {
		usable += max(account.Addresses(prefix)-reservedAddresses, 0)
	}
	return usable - len(s.IPConfigurations)
}

type network struct {
	Location   string
	Properties struct{ Subnets, VirtualNetworkPeerings []link }
}

// isConnected reports whether another network may announce routes or provide a proxy.
func (n network) isConnected() bool {
	hasGateway := slices.ContainsFunc(n.Properties.Subnets, func(s link) bool { return path.Base(s.ID) == "GatewaySubnet" })
	return hasGateway || len(n.Properties.VirtualNetworkPeerings) > 0
}

func (c *checker) networkID() string {
	return c.subscription() + "/resourceGroups/" + c.Subnet.Group + "/providers/Microsoft.Network/virtualNetworks/" + c.Subnet.Network
}

func (c *checker) subnetID() string {
	if c.Subnet.Name == "" {
		return ""
	}
	return c.networkID() + "/subnets/" + c.Subnet.Name
}

func (c *checker) checkNetwork(ctx context.Context, running int) {
	const check = "network"
	if c.Subnet.Name == "" {
		return
	}
	var whole network
	var nodes struct{ Properties subnet }
	err := c.get(ctx, c.subnetID(), networkVersion, &nodes)
	if err == nil {
		err = c.get(ctx, c.networkID(), networkVersion, &whole)
	}
	if !c.s.Lookup(check, err, "subnet", "the role Reader on the virtual network") {
		return
	}
	switch {
	case !c.sameLocation(whole.Location):
		c.s.Fail(check, fmt.Errorf("%s is in %s, but the resource group is in %s", c.Subnet.Network, whole.Location, c.location),
			"use a resource group in the network's location")
	case len(nodes.Properties.Delegations) > 0:
		c.s.Fail(check, fmt.Errorf("%s is delegated to a service", c.Subnet.Name), "use a subnet without a delegation")
	default:
		c.s.Pass(check, "%s is in %s", c.Subnet.Name, c.location)
	}
	needed := c.MoreMachines(running)
	if running == 0 {
		needed++ // for the load balancer
	}
	c.s.CheckQuota("addresses in "+c.Subnet.Name, needed, nodes.Properties.freeAddresses(), "use a larger subnet")
	c.checkRoute(ctx, whole, nodes.Properties)
}

func (c *checker) checkRoute(ctx context.Context, whole network, nodes subnet) {
	const check = "route to the APIs"
	hop, err := c.defaultHop(ctx, nodes.RouteTable)
	cause := errors.New("machines behind an internal load balancer have no default outbound access, and the subnet has no NAT gateway")
	switch {
	case err != nil:
		c.s.ReadError(check, err, "Microsoft.Network/routeTables/read")
	case hop == "VirtualAppliance" || hop == "VirtualNetworkGateway":
		c.s.Pass(check, "the default route leads to a %s", hop)
	case hop == "None":
		c.s.Unknown(check, errors.New("the default route discards all packets"), "make sure that other routes lead to Azure's APIs")
	case nodes.NATGateway.ID != "":
		c.s.Pass(check, "the subnet has the NAT gateway %s", path.Base(nodes.NATGateway.ID))
	case whole.isConnected():
		c.s.Unknown(check, cause, "make sure that a connected network announces a default route or provides a proxy")
	default:
		c.s.NoRoute(check, cause, "attach a NAT gateway to the subnet, or add a default route to a firewall")
	}
}

func (c *checker) defaultHop(ctx context.Context, table link) (string, error) {
	if table.ID == "" {
		return "", nil
	}
	type route struct {
		Properties struct{ AddressPrefix, NextHopType string }
	}
	var answer struct{ Properties struct{ Routes []route } }
	err := c.get(ctx, table.ID, networkVersion, &answer)
	for _, r := range answer.Properties.Routes {
		if r.Properties.AddressPrefix == "0.0.0.0/0" {
			return r.Properties.NextHopType, err
		}
	}
	return "", err
}

func (c *checker) checkZone(ctx context.Context) {
	id := c.DNSRecord.ZoneID
	if id == "" {
		return
	}
	if !strings.HasPrefix(strings.ToLower(id), strings.ToLower(c.subscription())+"/") {
		c.s.Fail("DNS zone", errors.New("it is in another subscription, and the module would look for its name in the cluster's"),
			"remove dns_record, and create the record yourself")
		return
	}
	if c.Hostname != "" {
		err := c.get(ctx, id, dnsVersion, &struct{}{})
		c.s.CheckZone(c.Hostname, path.Base(id), err, "Microsoft.Network/privateDnsZones/read")
	}
}
