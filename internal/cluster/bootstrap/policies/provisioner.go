package policies

import (
	_ "embed"
	"slices"
	"strings"
)

//go:embed strongroom-provisioner.hcl
var provisionerText string

// maxMountDepth is the number of segments that the path of a provisioner's engine may have.
const maxMountDepth = 4

// ForProvisioner returns the provisioner's policy. A rule cannot match a path of any depth, so each rule for an engine is
// repeated for deeper mounts.
func ForProvisioner(mount string) string {
	var deeper strings.Builder
	for _, match := range rule.FindAllStringSubmatch(provisionerText, -1) {
		whole, path := match[0], match[2]
		if !strings.HasPrefix(path, "+/") {
			continue
		}
		for depth := 1; depth <= maxMountDepth; depth++ {
			nested := strings.Repeat("+/", depth-1) + path
			if depth > 1 {
				deeper.WriteString(strings.Replace(whole, path, nested, 1))
			}
			for _, secret := range secretsMatching(nested) {
				deeper.WriteString(`path "` + secret + `" { capabilities = ["deny"] }` + "\n")
			}
		}
	}
	return atMount(provisionerText, mount) + "\n# The same rules for deeper mounts, except where a KV engine of version 2 has secrets.\n" +
		deeper.String()
}

// secretsMatching returns the paths MOUNT/data/NAME that a path with wildcards matches. Each has one "+" less, so the server
// prefers its rule.
func secretsMatching(path string) []string {
	var all []string
	segments := strings.Split(path, "/")
	for i := 1; i < len(segments)-1; i++ {
		if segments[i] == "+" {
			all = append(all, strings.Join(slices.Concat(segments[:i], []string{"data"}, segments[i+1:]), "/"))
		}
	}
	return all
}
