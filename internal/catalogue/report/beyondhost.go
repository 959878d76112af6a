package report

import (
	"maps"

	"github.com/strongroom/strongroom/internal/catalogue/distribution"
)

// beyondHost is the evidence for the part of an item that the checks of a host never see. It applies to a report that
// contains no procedure for the item, as those of existing hosts do not.
var beyondHost = map[string]string{
	"B3":  "the TLS configuration of each load balancer",
	"B7":  "the rules of the security groups and network firewalls",
	"B8":  "the record of each generation of a root token",
	"B9":  "the organisation's policy on failed logins, to compare with the lockout settings",
	"B10": "the access policy of the system that stores the audit log",
	"B12": "the shell configuration of the operators' machines",
	"B13": "the record of past upgrades, and the subscription to security announcements",
	"B15": "the access policy for disks, volume snapshots and backups",
	"B21": "the runbooks and pipelines in which tokens and key shares are entered",
	"B23": "the TTLs of mounts and roles, which can exceed the server's max_lease_ttl",
}

// evidenceBeyondHost returns what the team has to provide for items, whatever controls the report contains.
func (d *Document) evidenceBeyondHost() map[string]string {
	evidence := maps.Clone(beyondHost)
	if d.Profile.Layout != distribution.Immutable {
		evidence["E3"] = "the record of past upgrades, which shows that nodes were replaced and not changed"
	}
	return evidence
}
