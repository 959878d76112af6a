package gcpcheck

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/platform/preflight/account"
)

// reservedAddresses are the four that Google reserves in a subnetwork, and the address of the load balancer.
const reservedAddresses = 5

type subnetwork struct {
	Network, Purpose, Role, IPCIDRRange string
	PrivateAccess                       bool `json:"privateIpGoogleAccess"`
}

func (c *checker) checkNetwork(ctx context.Context) {
	if c.Subnetwork == "" {
		return
	}
	region := computeAPI + cmp.Or(c.NetworkProject, c.Project) + "/regions/" + c.Region
	var nodes subnetwork
	err := c.s.JSON(ctx, region+"/subnetworks/"+c.Subnetwork, nil, &nodes)
	if !c.s.Lookup("network", err, "subnetwork", "compute.subnetworks.get") {
		return
	}
	switch {
	case !slices.Contains([]string{"", "PRIVATE", "PRIVATE_RFC_1918"}, nodes.Purpose):
		c.s.Fail("network", fmt.Errorf("%s is reserved for %s", c.Subnetwork, nodes.Purpose), "set subnetwork to a subnetwork for machines")
	case account.Addresses(nodes.IPCIDRRange) < c.MoreMachines(0)+reservedAddresses:
		c.s.Fail("network", fmt.Errorf("the range %q is too small for a rollout", nodes.IPCIDRRange), "expand the subnetwork's IPv4 range")
	default:
		c.s.Pass("network", "%s has the range %s", c.Subnetwork, nodes.IPCIDRRange)
	}
	c.checkRoute(ctx, region, nodes)
	if c.isProxied() {
		c.checkProxies(ctx, region, nodes)
	}
}

func (c *checker) checkProxies(ctx context.Context, region string, nodes subnetwork) {
	const check = "proxy-only subnetwork"
	var proxies subnetwork
	err := c.s.JSON(ctx, region+"/subnetworks/"+c.ProxySubnetwork, nil, &proxies)
	if !c.s.Lookup(check, err, "proxy_subnetwork", "compute.subnetworks.get") {
		return
	}
	usable := proxies.Purpose == "REGIONAL_MANAGED_PROXY" && proxies.Role == "ACTIVE" && proxies.Network == nodes.Network
	if !usable {
		c.s.Fail(check, fmt.Errorf("%s is not the active proxy-only subnetwork of %s", c.ProxySubnetwork, path.Base(nodes.Network)),
			"set proxy_subnetwork to a subnetwork with the purpose REGIONAL_MANAGED_PROXY and the role ACTIVE")
		return
	}
	c.s.Pass(check, "%s is active, so every machine of the network in the region can use the load balancer", c.ProxySubnetwork)
}

type nat struct {
	Type        string
	Ranges      string `json:"sourceSubnetworkIpRangesToNat"`
	Subnetworks []struct{ Name string }
}

func (c *checker) servesNodes(n nat) bool {
	listed := slices.ContainsFunc(n.Subnetworks, func(s struct{ Name string }) bool { return path.Base(s.Name) == c.Subnetwork })
	return n.Type != "PRIVATE" && (listed || strings.HasPrefix(n.Ranges, "ALL_SUBNETWORKS"))
}

func (c *checker) checkRoute(ctx context.Context, region string, nodes subnetwork) {
	const check = "route to the APIs"
	if nodes.PrivateAccess {
		c.s.Pass(check, "%s has Private Google Access", c.Subnetwork)
		return
	}
	var routers struct { // one page holds 500 routers, and a network has at most five in a region
		Items []struct {
			Network string
			NATs    []nat
		}
	}
	if err := c.s.JSON(ctx, region+"/routers?fields=items(network,nats)", nil, &routers); err != nil {
		c.s.ReadError(check, err, "compute.routers.list")
		return
	}
	for _, router := range routers.Items {
		if router.Network == nodes.Network && slices.ContainsFunc(router.NATs, c.servesNodes) {
			c.s.Pass(check, "%s has Cloud NAT", c.Subnetwork)
			return
		}
	}
	c.s.NoRoute(check, fmt.Errorf("nodes have no public address, and %s has neither Private Google Access nor Cloud NAT", c.Subnetwork),
		"enable Private Google Access on the subnetwork")
}

func (c *checker) checkZone(ctx context.Context) {
	if c.DNSRecord.Zone == "" || c.Hostname == "" {
		return
	}
	var zone struct{ DNSName string }
	address := dnsAPI + cmp.Or(c.DNSRecord.Project, c.Project) + "/managedZones/" + c.DNSRecord.Zone + "?fields=dnsName"
	err := c.s.JSON(ctx, address, nil, &zone)
	c.s.CheckZone(c.Hostname, zone.DNSName, err, "dns.managedZones.get")
}
