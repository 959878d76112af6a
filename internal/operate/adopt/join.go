package adopt

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/settings"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/vault/backends"
)

// credentialsInAutoJoin matches the arguments of auto_join that are secrets, or that name a file with one.
var credentialsInAutoJoin = regexp.MustCompile(`(?i)(^|\s+)(` + strings.Join(backends.SecretNames(), "|") +
	`|client_id|tenant_id|credentials_file)\s*=\s*("(\\.|[^"\\])*"|'[^']*'|\S*)`)

// join turns retry_join and the list of members into the join block. Without one, a node would start a cluster of its own.
func (p *planner) join() {
	storage, block := p.old.first("storage"), p.node.block("join", "")
	names := distinct(storage.takeAll("retry_join.leader_tls_servername"))
	if len(names) > 1 {
		p.find(Change, storage.name("retry_join.leader_tls_servername"), "The members are expected to have different names, "+list(names)+".",
			"Set server_name in each leader block whose certificate does not contain the host of its address.")
		names = nil
	}
	discovers := p.autoJoin(storage, block)
	leaders := storage.takeAll("retry_join.leader_api_addr")
	if c := p.in.Cluster; c != nil {
		for _, m := range c.members {
			p.allow("cluster_peers", m.ClusterAddress)
			if !discovers {
				leaders = append(leaders, m.APIAddress)
			}
		}
		for _, m := range c.raft {
			p.allow("cluster_peers", m.Address)
		}
	}
	if len(leaders) == 0 && !discovers {
		leaders = []string{p.oldAPIAddr}
	}
	if _, replaced := p.answers["join.leader.address"]; replaced {
		leaders = elements(p.answer("join.leader.address"))
	}
	for i, address := range leaders {
		host, port := splitAddress(address)
		leaders[i] = httpsURL(host, cmp.Or(port, "443"))
	}
	if _, given := p.in.Answers["join.leader.address"]; !given {
		leaders = slices.DeleteFunc(leaders, func(address string) bool { return node.CheckURL(address) != nil })
	}
	for _, address := range distinct(leaders) {
		leader := block.add("leader", "")
		_, leader.set("address", address).answered = p.in.Answers["join.leader.address"]
		p.allow("cluster_peers", address)
		for _, name := range names {
			leader.set("server_name", name).from(storage.name("retry_join.leader_tls_servername"))
		}
	}
	if discovers && len(names) == 1 {
		block.set("server_name", names[0]).from(storage.name("retry_join.leader_tls_servername"))
	}
	switch {
	case discovers || p.answers["join.auto_join"]+p.answers["join.srv"] != "":
	case len(leaders) == 0:
		block.add("leader", "").key("address").required("Name a member, or the load balancer, through which a new node joins.", "https://vault.example.net:8200")
	default:
		p.find(Change, "join", "node.hcl names the old members. A node that starts after they are gone finds nobody to join.",
			"Add the new nodes, a load balancer, auto_join or srv to the join block before you finish.")
	}
	p.joinCertificates(storage)
}

// autoJoin reports whether nodes can discover the members as the old ones do.
func (p *planner) autoJoin(storage *stanza, block *item) bool {
	const key = "retry_join.auto_join"
	queries, port := distinct(storage.takeAll(key)), storage.take(key+"_port")
	storage.take(key + "_scheme") // it follows from the listener, which has its own finding
	if len(queries) == 0 {
		return false
	}
	if len(queries) > 1 {
		p.find(Blocker, storage.name(key), "A node takes one auto_join, and the configuration has several.",
			"Give all members a tag that the one in node.hcl finds.")
	}
	query := credentialsInAutoJoin.ReplaceAllString(queries[0], "")
	if query != queries[0] {
		p.find(Change, storage.name(key), "The credentials in auto_join were left out.", "Revoke them after the move.")
	}
	k := block.set("auto_join", strings.TrimSpace(query)).from(storage.name(key))
	k.required("", "provider=aws tag_key=vault tag_value=prod")
	if port != "" {
		block.set("port", port).from(storage.name(key + "_port"))
	}
	return true
}

// joinCertificates takes the files of retry_join. A node joins with the CA and the certificate that it has anyway.
func (p *planner) joinCertificates(storage *stanza) {
	var names []string
	for _, key := range []string{"ca_cert", "client_cert", "client_key"} {
		for _, name := range []string{"retry_join.leader_" + key, "retry_join.leader_" + key + "_file"} {
			if storage.take(name) != "" {
				names = append(names, storage.name(name))
			}
		}
	}
	if len(names) > 0 {
		p.find(Change, "join", "A node joins with its own certificate and the cluster's CA, in place of "+list(names)+".",
			"Include the CA of the old members in tls.ca. If they require another client certificate, set tls.client_cert and tls.client_key.")
	}
}

// storage reports storage other than Raft, and takes the options of Raft that are not the server block's.
func (p *planner) storage() {
	for _, s := range slices.Concat(p.old.all("storage"), p.old.all("ha_storage")) {
		if s.kind == "storage" && s.label == "raft" {
			for _, own := range []string{"path", "node_id", "disable_clustering"} { // each node has its own
				s.take(own)
			}
			continue
		}
		if s.label == "consul" && !isTrue(s.get("disable_registration")) && len(p.old.all("service_registration")) == 0 {
			p.find(Change, s.name(""), "This storage also registers the server as a service in Consul, and Raft does not.",
				`If clients rely on that, add a service_registration "consul" block when you migrate.`)
		}
		if s.label == "file" && p.Server == "openbao" {
			p.find(Change, s.name(""), "OpenBao cannot migrate back from Raft to file storage: it would start without its mounts.",
				"Keep the old storage unchanged. The way back loses what was written after the migration.")
		}
		clear(s.values)
		p.find(Blocker, s.name(""), "A node stores its data with Raft alone, and cannot join this cluster.",
			"Migrate the old members to Raft with `"+p.program()+" operator migrate` (see imagebuild help move-storage), and run this command again.")
	}
	const key = "performance_multiplier"
	s := p.old.first("storage")
	// A node's own default is 1.
	p.node.block("raft", "").set(key, cmp.Or(strings.TrimLeft(s.take(key), "0"), serverDefaults["storage."+key])).from(s.name(key))
	p.reportShorterLog(s)
	p.reportEarlierVotes(s)
}

func (p *planner) reportEarlierVotes(storage *stanza) {
	const key = "autopilot_reconcile_interval"
	if storage.get(key) != "" {
		return
	}
	p.find(Change, "storage.raft."+key, "The server's default is 10s. A node uses autopilot_update_interval instead, which is 2s by default.",
		"A new member gets its vote earlier, but still only after server_stabilization_time.")
}

// reportShorterLog does not keep the server's default, with which a new member can take itself for removed.
func (p *planner) reportShorterLog(storage *stanza) {
	const key = "trailing_logs"
	if p.Server != "vault" || storage.get(key) != "" {
		return
	}
	p.find(Change, "storage.raft."+key, "A node keeps "+settings.VaultTrailingLogs+" entries of the Raft log, and the server by default 10000.",
		`If the cluster makes thousands of writes while its database is copied, set a higher value in storage "raft" of the server block.`)
}
