package feed

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"
)

// Server is a release of Vault or OpenBao. No single database describes it well. Their releases from 2.0 on are no valid
// versions of their Go modules, and Vault Enterprise gets fixes on release lines that the ranges leave out.
type Server struct {
	Installed        // the server's own Go module
	Product   string // its name in the ecosystem Bitnami
}

// Names returns the packages under which the databases file the server's flaws.
func (s Server) Names() []Package {
	plain, _, _ := module.SplitPathVersion(s.Name)
	names := []Package{{Go, plain}, {Bitnami, s.Product}}
	switch {
	case s.Name != plain:
		names = append(names, s.Package)
	case fromMajorTwo(s.Version):
		names = append(names, Package{Go, plain + "/" + semver.Major(semantic(s.Version))})
	}
	return names
}

// BeyondGo reports whether the release is one that Go's database cannot be relied on to describe.
func (s Server) BeyondGo() bool { return fromMajorTwo(s.Version) || s.enterprise() }

func (s Server) enterprise() bool {
	return strings.Contains(s.Version, "+ent") || strings.Contains(s.Version, "+prem")
}

// Match combines the records about one vulnerability, under all names of the server.
func (s Server) Match(records []*Record) Match {
	var answers []answer
	for _, name := range s.Names() {
		v := Installed{name, strings.TrimSuffix(s.Version, "+incompatible"), s.Committed}
		answers = append(answers, v.answers(records)...)
	}
	if slices.ContainsFunc(answers, s.namesOwnLine) {
		answers = slices.DeleteFunc(answers, func(a answer) bool { return s.missesOwnLine(a.Match) })
	}
	if s.enterprise() {
		for i, a := range answers {
			answers[i].Match = s.withBackports(a.Match, records)
		}
	}
	m := best(answers, goOrder)
	if m.lacksFix() {
		m.Fixed = s.listedUpgrade(records)
	}
	return m
}

// listedFixes returns the latest release that the vendor's texts list as fixed, and the latest on the server's line.
func (s Server) listedFixes(records []*Record) (latest, backport string) {
	for _, r := range records {
		for _, version := range r.fixedReleases {
			latest = goOrder.later(latest, version)
			if s.onOwnLine(version) {
				backport = goOrder.later(backport, version)
			}
		}
	}
	return latest, backport
}

// listedUpgrade returns the listed fix that the server lacks, or "". Only Vault Enterprise gets backports.
func (s Server) listedUpgrade(records []*Record) string {
	fix, backport := s.listedFixes(records)
	if s.enterprise() {
		fix = cmp.Or(backport, fix)
	}
	if s.Product != "vault" || goOrder.compare(s.Version, fix) >= 0 {
		return ""
	}
	return fix
}

// onOwnLine reports whether a version has the server's major and minor number.
func (s Server) onOwnLine(version string) bool {
	line := semver.MajorMinor(semantic(version))
	return line != "" && line == semver.MajorMinor(semantic(s.Version))
}

// namesOwnLine reports whether a record names a fix on the server's release line.
func (s Server) namesOwnLine(a answer) bool { return s.onOwnLine(a.Fixed) || s.onOwnLine(a.passed) }

// missesOwnLine reports whether a record may call the server affected only because it cannot name the fix on its line.
func (s Server) missesOwnLine(m Match) bool {
	end := cmp.Or(m.Fixed, m.Last)
	endsOnLaterLine := end != "" && !s.onOwnLine(end)
	return m.MayHideFix || s.enterprise() && endsOnLaterLine
}

// withBackports corrects what one record says about Vault Enterprise by the releases that the vendor lists as fixed.
func (s Server) withBackports(m Match, records []*Record) Match {
	latest, backport := s.listedFixes(records)
	lacksBackport := backport != "" && goOrder.compare(s.Version, backport) < 0
	switch {
	case lacksBackport && m.State == Unaffected: // the text and the ranges disagree
		return Match{State: Undetermined, Fixed: backport}
	case !s.missesOwnLine(m):
	case lacksBackport:
		return Match{State: m.State, Fixed: backport}
	case backport != "":
		return Match{}
	case latest == "":
		m.State = Undetermined
	}
	return m
}

var (
	// fixedSentence matches the sentence that ends HashiCorp's advisories, and nothing that qualifies it: "Fixed in
	// Vault Community Edition 2.0.4 and Vault Enterprise 2.0.4, 1.21.9, and 1.19.20." One advisory says "Fxed".
	fixedSentence = regexp.MustCompile(`(?:Fi?xed|\b(?:is|was|has been) (?:fixed|remediated)) in` +
		`((?:,? (?:Vault|Community|Edition|Enterprise|and|in|versions|\d+\.\d+\.\d+))+)\.?\s*$`)
	releaseNumber = regexp.MustCompile(`\d+\.\d+\.\d+`)
)

// fixedReleases returns the releases of Vault that the text of an advisory lists as fixed.
func fixedReleases(details string) []string {
	if !strings.Contains(details, "Vault") { // spares nearly all records the regular expression
		return nil
	}
	return releaseNumber.FindAllString(fixedSentence.FindString(details), -1)
}
