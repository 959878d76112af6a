// Package policies contains the ACL policies of a cluster. The manual links to their files.
package policies

import (
	"embed"
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strings"
)

// The names of the policies.
const (
	Prefix      = "strongroom-"
	Admin       = Prefix + "admin"
	Agent       = Prefix + "agent"
	Authority   = Prefix + "authority"
	BreakGlass  = Prefix + "break-glass"
	Certificate = Prefix + "certificate"
	Provisioner = Prefix + "provisioner"
	Rollout     = Prefix + "rollout"
	Snapshot    = Prefix + "snapshot"
)

//go:embed *.hcl
var files embed.FS

// AgentText is the policy of the agents, for the default mount.
//
//go:embed strongroom-agent.hcl
var AgentText string

// Policy is an ACL policy of the server.
type Policy struct{ Name, Text string }

// loginMount matches where a rule names the default mount of the cert auth method, and not the plugin of that name.
var loginMount = regexp.MustCompile(`("(?:sys/|sys/mounts/)?auth/)cert(["/])`)

// For returns all policies for a cluster whose cert auth method is at mount, so that their rules protect that mount.
// nodeRoles are the roles with which the nodes log in. Those with the default names may be left out.
func For(mount string, nodeRoles ...string) []Policy {
	names, _ := fs.Glob(files, "*.hcl") // neither this nor reading an embedded file can fail
	var all []Policy
	for _, name := range names {
		text, _ := files.ReadFile(name)
		p := Policy{Name: strings.TrimSuffix(name, ".hcl"), Text: atMount(string(text), mount)}
		switch p.Name {
		case Agent:
			p.Text = WithBinding(p.Text, mount, nodeRoles)
		case Provisioner:
			p.Text = ForProvisioner(mount)
		}
		all = append(all, p)
	}
	return all
}

// rule matches a rule of our policies, on one line or on several.
var rule = regexp.MustCompile(`(?ms)^(path "([^"]+)") \{(?:[^\n]*\}|\n.*?^\})\n`)

// CompleteAgent returns the stored text of the agents' policy with the rules for the paths that it lacks, and those paths.
func CompleteAgent(stored, mount string) (text string, added []string) {
	text = strings.TrimSuffix(stored, "\n") + "\n"
	for _, match := range rule.FindAllStringSubmatch(atMount(AgentText, mount), -1) {
		whole, head, path := match[0], match[1], match[2]
		if !strings.Contains(text, head) {
			text += whole
			added = append(added, path)
		}
	}
	return text, added
}

func atMount(text, mount string) string {
	return loginMount.ReplaceAllString(text, "${1}"+strings.Trim(mount, "/")+"${2}")
}

const bindingRule = `%s {
  capabilities       = ["read", "update"]
  allowed_parameters = { "token_bound_cidrs" = [] }
}
`

// WithBinding returns the text of an agents' policy with the rules that it lacks for binding these roles to addresses.
func WithBinding(text, mount string, nodeRoles []string) string {
	for _, role := range slices.Sorted(slices.Values(nodeRoles)) {
		path := fmt.Sprintf("path %q", "auth/"+strings.Trim(mount, "/")+"/certs/"+strings.ToLower(role))
		if !strings.Contains(text, path) {
			text = strings.TrimSuffix(text, "\n") + "\n" + fmt.Sprintf(bindingRule, path)
		}
	}
	return text
}
