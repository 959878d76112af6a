package node

import (
	"fmt"
	"net"
	"net/netip"

	"github.com/hashicorp/hcl/v2"

	"github.com/strongroom/strongroom/internal/cloud/all"
	"github.com/strongroom/strongroom/internal/node/hclfile"
)

// checkReach finds the connections of the node that its firewall block does not allow. Host names are not resolved, so
// only addresses are checked. Blocks with other errors are checked too, since an invalid address is decoded as "".
func (c *Config) checkReach(file *hclfile.Block) {
	if !file.Block("firewall").Valid() {
		return
	}
	list := func(key string, networks Networks) *allowed {
		return &allowed{file: file, key: "firewall." + key, networks: networks, reported: map[string]bool{}}
	}
	c.Firewall.splitEgress()
	egress := list("egress", c.Firewall.Egress)
	egress.implied = c.StrictEgress()
	ifPresent(file.Block("join"), func(at *hclfile.Block) {
		c.Join.checkReach(at, list("cluster_peers", c.Firewall.ClusterPeers), egress)
	})
	for i, seal := range c.Seals {
		egress.url(file.Blocks("seal")[i].Key("address"), seal.Options["address"])
		if seal.Type == "kmip" {
			at := file.Blocks("seal")[i]
			egress.neededBy(at.Start(), `seal "kmip"`, "the address of the key server")
			egress.hostAndPort(at.Key("endpoint"), seal.Options["endpoint"])
		}
	}
	acmeServers := list("acme_servers", c.Firewall.ACMEServers)
	ifPresent(file.Block("tls"), func(at *hclfile.Block) {
		if issuer := c.TLS.Issuer; issuer != nil {
			issuer.checkReach(at.Block("issuer"), egress, acmeServers)
		}
	})
	ifPresent(file.Block("client_listener"), func(at *hclfile.Block) {
		if acme := c.ClientListener.ACME; acme != nil {
			(&Issuer{ACME: acme}).checkReach(at.Block("acme"), egress, acmeServers)
		}
	})
	ifPresent(file.Block("recovery"), func(at *hclfile.Block) {
		for i, place := range c.Recovery.DeliverTo {
			egress.url(at.Element("deliver_to", i), place)
		}
	})
	ifPresent(file.Block("snapshot"), func(at *hclfile.Block) {
		for i, sink := range c.Snapshot.Sinks {
			sink.checkReach(at.Blocks("sink")[i], egress)
		}
	})
	ifPresent(file.Block("logs"), func(at *hclfile.Block) {
		receivers := list("log_receivers", c.Firewall.LogReceivers)
		receivers.implied = c.StrictEgress()
		receivers.neededBy(at.Start(), "logs", "the address of the receiver")
		receivers.url(at.Key("receiver"), c.Logs.Receiver)
	})
	for i, r := range c.Retire {
		at, source := file.Blocks("retire")[i], all.Providers().Lifecycles().Find(r.Type)
		if source != nil && source.API != "" { // otherwise the metadata service is enough
			egress.neededBy(at.Start(), fmt.Sprintf("retire %q", r.Type), "the networks of "+source.API+"'s API")
			egress.url(at.Key("endpoint"), r.Options["endpoint"])
		}
	}
	ifPresent(file.Block("telemetry"), func(at *hclfile.Block) {
		egress.url(at.Key("otlp_endpoint"), c.Telemetry.OTLPEndpoint)
		egress.hostAndPort(at.Key("statsd_address"), c.Telemetry.StatsDAddress)
		egress.hostAndPort(at.Key("dogstatsd_addr"), c.Telemetry.DogStatsDAddr)
	})
	c.Server.checkReach(file, egress)
	ifPresent(file.Block("bootstrap"), func(at *hclfile.Block) { c.Bootstrap.checkReach(at, egress) })
}

func ifPresent(at *hclfile.Block, check func(*hclfile.Block)) {
	if at != nil {
		check(at)
	}
}

func (j Join) checkReach(at *hclfile.Block, peers, egress *allowed) {
	if j.Enabled() {
		peers.neededBy(at.Start(), "join", "the members' networks")
	}
	if j.AutoJoin != "" {
		egress.neededBy(at.Key("auto_join"), "auto_join", "the networks of the cloud's API")
	}
	for i, leader := range j.Leaders {
		peers.url(at.Blocks("leader")[i].Key("address"), leader.Address)
	}
}

func (i *Issuer) checkReach(at *hclfile.Block, egress, acmeServers *allowed) {
	if i.Cluster != nil {
		return // The node asks its own server and the members.
	}
	egress.neededBy(at.Start(), "issuer", "the address of the issuer")
	if i.Vault != nil {
		egress.url(at.Key("address"), i.Vault.Address)
		return
	}
	egress.url(at.Key("directory"), i.ACME.Directory)
	acmeServers.neededBy(at.Start(), `issuer "acme"`, "the addresses from which the authority connects to port 80 of this node")
}

func (s SnapshotSink) checkReach(at *hclfile.Block, egress *allowed) {
	if s.Type != "file" {
		egress.neededBy(at.Start(), s.Name(), "the networks of the store")
		egress.url(at.Key("endpoint"), s.Options["endpoint"])
	}
}

func (b *Bootstrap) checkReach(at *hclfile.Block, egress *allowed) {
	if b.LockStore != nil {
		b.LockStore.checkReach(at.Block("lock_store"), egress)
	}
	for sink, block := range b.sinks(at) {
		if address := sink.Options["address"]; address != "" {
			egress.url(block.Key("address"), address)
		} else if sink.Type != "file" && sink.Type != SinkOnNode {
			egress.neededBy(block.Start(), sink.Name(), "the networks of the sink")
		}
	}
}

// allowed is a list of the firewall block. What it lacks is reported once, however many blocks need it.
type allowed struct {
	file     *hclfile.Block
	key      string
	networks Networks
	implied  bool            // the node allows what the blocks need
	reported map[string]bool // the hosts; "" if the list was reported as empty
}

// neededBy reports an empty list. what says what to add.
func (a *allowed) neededBy(at hcl.Range, user, what string) {
	if !a.implied && len(a.networks) == 0 && len(a.reported) == 0 {
		a.reported[""] = true
		a.file.FailBecause(a.key, at, "add "+what+" to "+a.key, "%s: %s is empty", user, a.key)
	}
}

func (a *allowed) url(at hcl.Range, url string) { a.host(at, Host(url)) }

func (a *allowed) hostAndPort(at hcl.Range, address string) {
	host, _, _ := net.SplitHostPort(address)
	a.host(at, host)
}

func (a *allowed) host(at hcl.Range, host string) {
	ip, err := netip.ParseAddr(host)
	if a.implied || err != nil || ip.IsLoopback() || a.reported[host] || a.networks.contains(ip) {
		return
	}
	if len(a.networks) > 0 || len(a.reported) == 0 {
		a.file.FailBecause(a.key, at, "add it, or its network, to "+a.key, "%s is not in %s", host, a.key)
	}
	a.reported[host] = true
}
