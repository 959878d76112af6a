package bootstrap

import (
	"embed"
	"io/fs"
	"path"
	"regexp"
	"strings"
)

// policyFiles are the source of the policies. The manual quotes them (make generate).
//
//go:embed policies/*.hcl
var policyFiles embed.FS

// AgentPolicy is the policy of the agents.
//
//go:embed policies/strongroom-agent.hcl
var AgentPolicy string

const snapshotPolicy = "strongroom-snapshot"

// policy is an ACL policy of the server.
type policy struct{ name, text string }

// loginMount matches where a rule names the default mount of the cert auth method, and not the plugin of that name.
var loginMount = regexp.MustCompile(`("(?:sys/|sys/mounts/)?auth/)cert(["/])`)

// policiesFor returns all policies for a cluster whose cert auth method is at mount, so that their rules protect that mount.
func policiesFor(mount string) []policy {
	files, _ := fs.Glob(policyFiles, "policies/*.hcl") // neither this nor reading an embedded file can fail
	var all []policy
	for _, file := range files {
		text, _ := policyFiles.ReadFile(file)
		all = append(all, policy{
			name: strings.TrimSuffix(path.Base(file), ".hcl"),
			text: loginMount.ReplaceAllString(string(text), "${1}"+strings.Trim(mount, "/")+"${2}"),
		})
	}
	return all
}
