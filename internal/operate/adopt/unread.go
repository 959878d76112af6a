package adopt

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/vault"
)

// reportUnread lists what could not be read. Requests that failed for the same reason share a finding.
func (p *planner) reportUnread() {
	if p.in.Cluster == nil {
		p.find(Unknown, "cluster", "Configuration files do not show the audit devices, plugins, mounts, members and roles. "+
			"A node that cannot use the cluster's audit devices cannot become active.",
			"Set VAULT_ADDR and VAULT_TOKEN, and add --cluster.")
		return
	}
	var denied, rules, skipped []string
	failed := map[string][]string{}
	for _, u := range p.in.Cluster.unread {
		reason := sentence(vault.Reason(u.err))
		switch {
		case vault.StatusCode(u.err) == http.StatusForbidden:
			denied = append(denied, u.path)
			rules = append(rules, policyRule(u.path))
		case u.path == sanitizedPath:
			p.find(Unknown, u.path, "The configuration could not be read: "+reason,
				"Only the active node shows it. Name that node in VAULT_ADDR, or pass the configuration files.")
		case errors.Is(u.err, errTooMany):
			skipped = append(skipped, u.path)
		default:
			failed[reason] = append(failed[reason], u.path)
		}
	}
	for _, reason := range slices.Sorted(maps.Keys(failed)) {
		paths := failed[reason]
		p.find(Unknown, paths[0], "Reading "+shortList(paths)+" failed: "+reason, "Run the command again.")
	}
	if len(skipped) > 0 {
		p.find(Unknown, "mounts", "The cluster is too large to read completely, so adopt skipped "+shortList(skipped)+".",
			"Add the hosts of the remaining mounts to firewall.egress yourself.")
	}
	if len(denied) > 0 {
		p.find(Unknown, "token", "The token is invalid, or may not read "+list(denied)+".",
			"Use a token of the root namespace with the policy that imagebuild help move-read shows, and with these rules: "+strings.Join(rules, " "))
	}
}

// policyRule returns the rule that allows reading a path, and nothing more.
func policyRule(path string) string {
	capabilities := `"read"`
	switch {
	case strings.HasSuffix(path, "/*"):
		capabilities = `"read", "list"`
	case strings.HasSuffix(path, "/"):
		capabilities = `"list"`
	case path == "sys/audit", strings.HasPrefix(path, "sys/plugins/catalog"):
		capabilities = `"read", "sudo"`
	}
	return fmt.Sprintf("path %s { capabilities = [%s] }", quote(path), capabilities)
}
