package node

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/all"
	"github.com/strongroom/strongroom/internal/node/hclfile"
)

// The DNS names in the certificates with which people log in. No node can have a name in this reserved domain.
const (
	AdminDomain      = "admins.strongroom.invalid"
	BreakGlassDomain = "break-glass.strongroom.invalid"
)

// Group is the group block. It says that all nodes of a cloud's scaling group share this file, and gives the file the
// settings that the Terraform modules write for a directory.
type Group struct {
	Cloud   string            `hcl:"cloud,label"`
	Subnets Networks          `hcl:"subnets" min:"1" format:"network"` // of the nodes
	Options map[string]string `hcl:",remain"`
}

func groupKinds() (kinds []hclfile.Schema) {
	for _, g := range all.Providers().Groups() {
		kinds = append(kinds, cloudKind(g.Block, nil))
	}
	return kinds
}

func (g *Group) check(at *hclfile.Block) {
	checkWithCloud(at, all.Providers().Groups().Find(g.Cloud).Block, g.Options)
}

// checkGroupHasFounder refuses a bootstrap block with which all nodes of a group would wait for ever.
func (c *Config) checkGroupHasFounder(at *hclfile.Block) {
	if c.Group != nil && !at.Has("here") && !c.MayInitialise() && c.Bootstrap.Host == "" {
		at.Fail(at.Start(), "add a snapshot block with the cloud's object store as a sink, or a lock_store block",
			"bootstrap: the group has no store for the lock, so no node would initialise the cluster")
	}
}

// admitOperators lets the operators of a group reach each node's server and agent, as a rollout and a restore require.
func (c *Config) admitOperators() {
	if c.Group == nil || c.Operator == nil {
		return
	}
	c.Firewall.APIClients = c.Firewall.APIClients.with(c.Operator.Clients)
	c.Firewall.Monitoring = c.Firewall.Monitoring.with(c.Operator.Clients)
}

func (n Networks) with(others Networks) Networks {
	for _, network := range others {
		if !slices.Contains(n, network) {
			n = append(n, network)
		}
	}
	return n
}

// groupDefaults is what the defaults of a group are derived from.
type groupDefaults struct {
	*cloud.Group
	file    hclfile.Draft
	options cloud.Options
	subnets []string
	cluster string
	// hostname is that of the load balancer. It is empty if api_addr is the node's own address.
	hostname string
}

// addGroupDefaults adds to a file what follows from its group block.
func (i Image) addGroupDefaults(file hclfile.Draft) {
	blocks := file.Blocks("group")
	if len(blocks) == 0 {
		return
	}
	block := blocks[0]
	clouds := all.Providers().Groups()
	g := groupDefaults{
		Group:    cmp.Or(clouds.Find(block.Label()), clouds[0]), // A wrong label must not make every default an error too.
		file:     file.Because(block),
		options:  cloud.Options{},
		subnets:  block.Texts("subnets"),
		hostname: nameIn(file.Text("api_addr")),
	}
	for _, key := range g.Keys {
		if key.Required || block.Has(key.Name) {
			g.options[key.Name] = block.Text(key.Name)
		}
	}
	for _, cluster := range file.Blocks("cluster") {
		g.cluster = cluster.Text("name")
	}

	g.file.Default("cluster_addr", fmt.Sprintf("https://{{ GetPrivateIP }}:%d", i.ClusterPort))
	g.file.DefaultBlock("auth", "cert")
	g.file.DefaultBlock("retire", g.Retire)
	g.join(g.file.DefaultBlock("join"))
	g.firewall(g.file.DefaultBlock("firewall"))
	for _, tls := range g.file.Blocks("tls") {
		keyBesideCertificate(tls)
	}
	for _, seal := range g.file.Blocks("seal") {
		g.inherit(seal)
	}
	for _, sink := range g.backupSinks() {
		g.inherit(sink)
	}
	for _, bootstrap := range g.file.Blocks("bootstrap") {
		g.bootstrap(bootstrap)
	}
}

// nameIn returns the DNS name in a URL, or "" if it has an address or a template instead.
func nameIn(addr string) string {
	host := Host(addr)
	if _, notAddress := netip.ParseAddr(host); notAddress == nil || Templated(addr) {
		return ""
	}
	return host
}

func (g groupDefaults) join(join hclfile.Draft) {
	join.Default("auto_join", g.AutoJoin(g.cluster, g.options))
	if g.hostname != "" {
		join.Default("server_name", g.hostname)
	}
}

func (g groupDefaults) firewall(firewall hclfile.Draft) {
	balancers := g.HealthChecks
	if balancers == nil {
		balancers = g.subnets
	}
	firewall.Default("cluster_peers", g.subnets...)
	firewall.Default("load_balancers", balancers...)
	firewall.Default("strict_egress", "true")
	firewall.Default("hide_uninitialised", "true")
}

// keyBesideCertificate reads the key from the secret that contains the certificate.
func keyBesideCertificate(tls hclfile.Draft) {
	for _, pair := range append(tls.Blocks("fallback"), tls) {
		if pair.Has("cert") {
			pair.Default("key", pair.Text("cert"))
		}
	}
}

// inherit gives a seal or a sink the keys of the group block that it shares.
func (g groupDefaults) inherit(block hclfile.Draft) {
	for _, key := range g.Inherited[block.Label()] {
		if value, set := g.options[key]; set {
			block.Default(key, value)
		}
	}
}

func (g groupDefaults) backupSinks() (sinks []hclfile.Draft) {
	for _, snapshot := range g.file.Blocks("snapshot") {
		sinks = append(sinks, snapshot.Blocks("sink")...)
	}
	return sinks
}

func (g groupDefaults) bootstrap(bootstrap hclfile.Draft) {
	if g.hostname != "" {
		bootstrap.Default("nodes", g.hostname)
	}
	bootstrap.Default("keep_on_node", "true")
	bootstrap.DefaultBlock("autopilot").Default("cleanup_dead_servers", "true")
	if !slices.ContainsFunc([]string{"here", "host", "lock", "lock_store"}, bootstrap.Has) {
		g.lockBesideBackups(bootstrap)
	}
	for _, store := range bootstrap.Blocks("lock_store") {
		g.inherit(store)
	}
	for _, share := range bootstrap.Blocks("share") {
		g.secretSink(share, share.Label())
	}
	for _, provisioner := range bootstrap.Blocks("provisioner") {
		g.secretSink(provisioner, "provisioner")
	}
	if !bootstrap.Has("login") {
		addLogin(bootstrap, "admins", "admin", AdminDomain)
		addLogin(bootstrap, "break-glass", "break-glass", BreakGlassDomain)
	}
}

// lockBesideBackups puts the lock into the first object store of the backups. Several clusters may share that store.
func (g groupDefaults) lockBesideBackups(bootstrap hclfile.Draft) {
	for _, sink := range g.backupSinks() {
		if all.Providers().ObjectStores().Find(sink.Label()) == nil {
			continue
		}
		store := bootstrap.AddBlock("lock_store", sink.Label())
		store.Default("prefix", sink.Text("prefix")+"bootstrap/"+g.cluster+"/")
		for _, key := range sink.Keys() {
			store.Default(key, sink.Text(key))
		}
		return
	}
}

func (g groupDefaults) secretSink(secret hclfile.Draft, owner string) {
	sink := secret.DefaultBlock("sink", g.SecretSink)
	if sink.Label() == g.SecretSink {
		sink.Default("name", g.cluster+g.SecretSeparator+owner)
		g.inherit(sink)
	}
}

func addLogin(bootstrap hclfile.Draft, name, policy, domain string) {
	login := bootstrap.AddBlock("login", name)
	login.Default("policy", policy)
	login.Default("names", "*."+domain)
}
