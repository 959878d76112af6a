// Package policies contains the ACL policies of a cluster. The manual links to their files.
package policies

import (
	"embed"
	"io/fs"
	"regexp"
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
func For(mount string) []Policy {
	names, _ := fs.Glob(files, "*.hcl") // neither this nor reading an embedded file can fail
	var all []Policy
	for _, name := range names {
		text, _ := files.ReadFile(name)
		all = append(all, Policy{
			Name: strings.TrimSuffix(name, ".hcl"),
			Text: loginMount.ReplaceAllString(string(text), "${1}"+strings.Trim(mount, "/")+"${2}"),
		})
	}
	return all
}
