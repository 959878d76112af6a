package node

import (
	"net"
	"net/netip"
	"slices"

	"github.com/hashicorp/hcl/v2"

	"github.com/strongroom/strongroom/internal/cloud/all"
)

// checkReach finds addresses in node.hcl that its firewall block does not allow. Host names are not resolved, so only addresses are checked.
func checkReach(c *Config, at locator, errs *ConfigErrors) {
	join := at.block("join")
	if c.Join.Enabled() && len(c.Firewall.ClusterPeers) == 0 {
		errs.add(at.start("join"), "add the members' networks to firewall.cluster_peers", "join: firewall.cluster_peers is empty")
	}
	if c.Join.AutoJoin != "" && len(c.Firewall.Egress) == 0 {
		errs.add(join.attribute("auto_join"), "add the networks of the cloud's API to firewall.egress (docs/cluster.md)", "auto_join: firewall.egress is empty")
	}
	for i, leader := range c.Join.Leaders {
		checkAddress(Host(leader.Address), "cluster_peers", c.Firewall.ClusterPeers, join.blocks("leader").at(i).attribute("address"), errs)
	}
	if address := c.Seal.Options["address"]; address != "" {
		checkAddress(Host(address), "egress", c.Firewall.Egress, at.block("seal").attribute("address"), errs)
	}
	if issuer := c.TLS.Issuer; issuer != nil {
		issuer.checkReach(c.Firewall, at.block("tls"), errs)
	}
	for i, place := range c.Recovery.DeliverTo {
		if place != OnNode {
			checkAddress(Host(place), "egress", c.Firewall.Egress, at.block("recovery").element("deliver_to", i), errs)
		}
	}
	if c.Snapshot != nil {
		sinks := at.block("snapshot").blocks("sink")
		for i, sink := range c.Snapshot.Sinks {
			sink.checkReach(c.Firewall, at.start("snapshot"), sinks.at(i), errs)
		}
	}
	if c.Logs != nil {
		if len(c.Firewall.LogReceivers) == 0 {
			errs.add(at.start("logs"), "add the address of the receiver to firewall.log_receivers", "logs: firewall.log_receivers is empty")
		} else {
			checkAddress(Host(c.Logs.Receiver), "log_receivers", c.Firewall.LogReceivers, at.block("logs").attribute("receiver"), errs)
		}
	}
	for i, r := range c.Retire {
		source := all.Providers().Lifecycles().Find(r.Type)
		if source == nil || source.API == "" {
			continue // needs only the metadata service
		}
		block := at.blocks("retire").at(i)
		if len(c.Firewall.Egress) == 0 {
			errs.add(at.start("retire"), "add the networks of "+source.API+"'s API to firewall.egress (docs/cluster.md)", "retire %q: firewall.egress is empty", r.Type)
		} else if endpoint := r.Options["endpoint"]; endpoint != "" {
			checkAddress(Host(endpoint), "egress", c.Firewall.Egress, block.attribute("endpoint"), errs)
		}
	}
	telemetry := at.block("telemetry")
	if c.Telemetry.OTLPEndpoint != "" {
		checkAddress(Host(c.Telemetry.OTLPEndpoint), "egress", c.Firewall.Egress, telemetry.attribute("otlp_endpoint"), errs)
	}
	for name, address := range map[string]string{"statsd_address": c.Telemetry.StatsDAddress, "dogstatsd_addr": c.Telemetry.DogStatsDAddr} {
		if host, _, err := net.SplitHostPort(address); err == nil {
			checkAddress(host, "egress", c.Firewall.Egress, telemetry.attribute(name), errs)
		}
	}
}

func (i *Issuer) checkReach(firewall Firewall, tls locator, errs *ConfigErrors) {
	if len(firewall.Egress) == 0 {
		errs.add(tls.start("issuer"), "add the address of the issuer to firewall.egress", "issuer: firewall.egress is empty")
	} else {
		key := "address"
		if i.ACME != nil {
			key = "directory"
		}
		checkAddress(i.host(), "egress", firewall.Egress, tls.block("issuer").attribute(key), errs)
	}
	if i.ACME != nil && len(firewall.ACMEServers) == 0 {
		errs.add(tls.start("issuer"), "add the addresses from which the authority connects to port 80 of this node to firewall.acme_servers", "issuer \"acme\": firewall.acme_servers is empty")
	}
}

// checkReach checks that the firewall block allows the store.
func (s SnapshotSink) checkReach(firewall Firewall, block hcl.Range, at locator, errs *ConfigErrors) {
	if s.Type == "file" {
		return
	}
	if len(firewall.Egress) == 0 {
		errs.add(block, "add the networks of the store to firewall.egress (docs/backup.md)", "%s: firewall.egress is empty", s.Name())
	} else if endpoint := s.Options["endpoint"]; endpoint != "" {
		checkAddress(Host(endpoint), "egress", firewall.Egress, at.attribute("endpoint"), errs)
	}
}

func checkAddress(host, set string, networks []netip.Prefix, at hcl.Range, errs *ConfigErrors) {
	ip, err := netip.ParseAddr(host)
	if err != nil || ip.IsLoopback() || slices.ContainsFunc(networks, func(p netip.Prefix) bool { return p.Contains(ip) }) {
		return
	}
	errs.add(at, "add it, or its network, to firewall."+set, "%s is not in firewall.%s", host, set)
}
