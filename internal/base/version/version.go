// Package version tells which version of Strongroom a program is.
package version

import (
	"regexp"
	"runtime/debug"
	"strings"
)

// Development is the version of a program that carries neither a version nor a revision. It repeats the newest heading of
// CHANGELOG.md, which a package cannot embed from here. A test compares the two.
const Development = "0.7.0-dev"

// Of returns the version that the linker has set, or else the one that Go has recorded: of the module for `go install MODULE@VERSION`, of the commit for a
// build in a checkout. It is a semantic version that Packer accepts of a plugin, as tools/version prints it.
func Of(linked string) string {
	if linked != "" {
		return linked
	}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return Development
	}
	return recorded(info)
}

func recorded(info *debug.BuildInfo) string {
	// The version that Go gives to a commit without a tag begins with that of the next release.
	pseudo := regexp.MustCompile(`^v(\d+\.\d+\.\d+)-(?:0\.)?\d{14}-([0-9a-f]{12})(\+dirty)?$`)
	tagged := regexp.MustCompile(`^v\d+\.\d+\.\d+(-[0-9A-Za-z.-]+)?$`)

	version, revision, dirty := Development, "", false
	if commit := pseudo.FindStringSubmatch(info.Main.Version); commit != nil {
		if commit[1] != "0.0.0" {
			version = commit[1] + "-dev"
		}
		revision, dirty = commit[2], commit[3] != ""
	} else if tagged.MatchString(info.Main.Version) {
		return strings.TrimPrefix(info.Main.Version, "v")
	}
	for _, s := range info.Settings {
		switch s.Key {
		case "vcs.revision":
			revision = s.Value
		case "vcs.modified":
			dirty = s.Value == "true"
		}
	}
	if revision == "" {
		return version
	}
	version += "+g" + revision[:min(len(revision), 7)]
	if dirty {
		version += ".dirty"
	}
	return version
}
