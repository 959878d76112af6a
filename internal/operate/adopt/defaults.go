package adopt

import (
	"cmp"
	"slices"

	"github.com/strongroom/strongroom/internal/catalogue/settings"
	"github.com/strongroom/strongroom/internal/vault/config"
	"github.com/strongroom/strongroom/internal/vault/release"
)

// leases states both lease times, also where the old configuration relies on the server's defaults. The active node
// applies its own to every token, lease and certificate that is issued or renewed.
func (p *planner) leases() {
	top := p.old.top
	longest := cmp.Or(p.answers["server.max_lease_ttl"], top.get("max_lease_ttl"), serverDefaults["max_lease_ttl"])
	usual := cmp.Or(p.answers["server.default_lease_ttl"], top.get("default_lease_ttl"))
	if usual == "" {
		usual = serverDefaults["default_lease_ttl"]
		if limit, ok := config.Amount(longest); ok && limit < 768*3600 {
			usual = longest
		}
	}
	top.values["default_lease_ttl"], top.values["max_lease_ttl"] = []string{usual}, []string{longest}
	for _, key := range []string{"default_lease_ttl", "max_lease_ttl"} {
		v := p.table.Evaluate(key, top.values[key])
		if v.Problem != nil && v.Problem.Parameter == "" { // without the key, a node would use the image's short default
			top.take(key)
			p.node.block("server", "").key(key).required("The old value is not a duration. What does the cluster use?", "1h")
		}
	}
	if p.table.Evaluate("max_lease_ttl", []string{longest}).Problem != nil {
		p.find(Change, "lease times", "The files keep the cluster's lease times, which are longer than an image allows by default.",
			"Shorten them after the move if you can, once you have tuned the mounts that need more.")
	}
}

// nodeDefaults states the server's own default wherever a node has another. Where a node does not allow that, or the
// server's default would do harm on a node, it reports the difference.
func (p *planner) nodeDefaults() {
	const hsts = "custom_response_headers.default.strict-transport-security"
	for _, s := range p.old.all("listener") {
		if s.values[hsts] == nil {
			s.values[hsts] = []string{"max-age=31536000; includeSubDomains"}
		}
	}
	if p.old.first("listener").get("http_read_timeout") == "" {
		p.find(Change, settings.Listener+".http_read_timeout", "A client has "+p.table.Parameters["upload_timeout"]+" instead of 30s to "+
			"send a request to a node, so that a large snapshot can be restored.", `To keep the old limit, set http_read_timeout = "30s" in the listener.`)
	}
	for _, s := range p.old.all("telemetry") { // the host name is part of the names of metrics
		s.values["disable_hostname"] = []string{cmp.Or(s.get("disable_hostname"), "false")}
	}
	p.redundancyZone()
	unlocked := isTrue(p.old.top.take("disable_mlock"))
	if p.Server == "openbao" {
		p.openBaoDefaults()
		return
	}
	// With other storage, the migration to Raft decides about it.
	if !unlocked && p.old.first("storage").label == "raft" {
		p.Parameters["memory_lock"] = "on"
	}
	if !isTrue(p.old.top.take("deny_slash_in_templated_paths")) {
		p.find(Change, "deny_slash_in_templated_paths", "On a node, releases that know this setting refuse a slash in a name that "+
			"a templated policy puts into a path.", "Check whether such policies rely on entities, aliases or groups with a slash in their names.")
	}
}

func (p *planner) openBaoDefaults() {
	const key = "disable_standby_reads"
	version, known := release.Parse(p.Version)
	if p.old.top.get(key) == "" && !(known && version.Before(release.Version{Major: 2, Minor: 5})) {
		p.old.top.values[key] = []string{"false"}
	}
	p.find(Change, settings.Listener+".disable_unauthed_*", "On a node, a rekey and the generation of a root token need a token.",
		"Give the key holders a login with the policy strongroom-break-glass (see imagebuild help create-roles).")
}

// redundancyZone keeps nodes from sharing the zone of one old member, and from introducing zones into a cluster
// without them. Either would change which members vote.
func (p *planner) redundancyZone() {
	const key = "autopilot_redundancy_zone"
	s := p.old.first("storage")
	licensed := slices.ContainsFunc(p.node.items, func(k *item) bool { return k.name == "license" })
	switch zone := s.get(key); {
	case s.label != "raft" || p.Server != "vault":
	case zone == "" && licensed:
		s.values[key] = []string{""}
	case zone != "" && p.platform == "cloud":
		s.take(key)
		p.find(Change, s.name(key), "Each node takes the name of its cloud's zone as its redundancy zone.",
			"If the old members use other names, set the key in the node.hcl for each zone.")
	case zone != "":
		p.find(Change, s.name(key), "node.hcl names the redundancy zone of one member, "+zone+", and a zone has only one voter.",
			"Use a copy of node.hcl for each zone.")
	}
}
