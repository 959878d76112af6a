package credential

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
)

// Versions identify the files of a directory that a node's credentials are from, by the names of the credentials. They reveal
// nothing about a secret.
//
// They are comments in node.hcl. So a changed file outdates the nodes of every release, and a node keeps the new version
// exactly if it keeps the value that was sent with it.
type Versions map[string]string

var versionComment = regexp.MustCompile(`(?m)^\s*# The credential (strongroom\.[\w.-]{1,40}) has the version (\w{1,32})\.\s*$`)

// Comments returns the lines for node.hcl.
func (v Versions) Comments() []string {
	var lines []string
	for _, name := range slices.Sorted(maps.Keys(v)) {
		lines = append(lines, fmt.Sprintf("# The credential %s has the version %s.", name, v[name]))
	}
	return lines
}

// VersionsIn reads those lines.
func VersionsIn(nodeHCL []byte) Versions {
	v := Versions{}
	for _, match := range versionComment.FindAllSubmatch(nodeHCL, -1) {
		v[string(match[1])] = string(match[2])
	}
	return v
}

// Since returns the sorted names of the credentials that are new or changed, and of those that they work [Together] with.
func (v Versions) Since(earlier Versions) []string {
	var changed []string
	for name, version := range v {
		if version != earlier[name] {
			changed = append(changed, name)
		}
	}
	isUnaffected := func(name string) bool {
		return !slices.ContainsFunc(changed, func(other string) bool { return Together(name, other) })
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(v)), isUnaffected)
}
