package feed

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"golang.org/x/mod/module"
)

// Installed is a version of a package.
type Installed struct {
	Package
	Version   string    // empty if it is unknown
	Committed time.Time // of the commit that a Go module was built from; zero if it is unknown
}

// State says whether a version is affected. A later state outranks an earlier one.
type State int

// States.
const (
	Unaffected   State = iota
	Undetermined       // the version is unknown, or cannot be compared with the record
	Affected
)

// Match is what records say about an installed version.
type Match struct {
	State State
	Fixed string // the version with the fix; empty if there is none
	Last  string // the last affected version, if a record names that instead of a fix
	// MayHideFix means that the range has no end, in a record that could not name a fix in a release 2 of the module.
	MayHideFix bool

	open   bool   // no later version is known to be unaffected
	passed string // the latest fix that an unaffected version contains
}

// or combines two answers. If both have a fix, the later fix counts.
func (m Match) or(other Match, order ordering) Match {
	if other.State > m.State {
		return other
	}
	if other.State == m.State {
		m.open = m.open && other.open
		m.MayHideFix = m.MayHideFix && other.MayHideFix
		m.Fixed = order.later(m.Fixed, other.Fixed)
		m.Last = order.later(m.Last, other.Last)
		m.passed = order.later(m.passed, other.passed)
	}
	return m
}

// precision says how well a record can describe a version.
type precision int

const (
	rough    precision = iota // an announcement of many fixes, or a range that was left open for want of a version
	indirect                  // the dates of commits, or releases with an earlier major number
	exact
)

// answer is what one record says.
type answer struct {
	Match
	precision precision
}

// Match combines the records about one vulnerability.
func (v Installed) Match(records []*Record) Match { return best(v.answers(records), v.ordering()) }

// best returns the worst of the most precise answers. If those cannot decide, a less precise "affected" counts.
func best(answers []answer, order ordering) Match {
	highest := rough
	for _, a := range answers {
		highest = max(highest, a.precision)
	}
	var precise, others Match
	for _, a := range answers {
		if a.precision == highest {
			precise = precise.or(a.Match, order)
		} else {
			others = others.or(a.Match, order)
		}
	}
	if precise.State == Undetermined && others.State == Affected {
		return others.withKnownFix(answers, order)
	}
	return precise.withKnownFix(answers, order)
}

// lacksFix reports whether a version may be affected, and no later version is named that is not.
func (m Match) lacksFix() bool { return m.State != Unaffected && m.Fixed == "" && m.Last == "" }

// withKnownFix adds the fix that an outranked answer names. The databases learn of a fix at different times.
func (m Match) withKnownFix(answers []answer, order ordering) Match {
	if !m.lacksFix() {
		return m
	}
	for _, a := range answers {
		m.Fixed = order.later(m.Fixed, a.Fixed)
		m.Last = order.later(m.Last, a.Last)
	}
	return m
}

// answers returns an answer for each record that names the package.
func (v Installed) answers(records []*Record) []answer {
	var answers []answer
	for _, r := range records {
		if entries := r.entries(v.Package); len(entries) > 0 {
			answers = append(answers, v.answer(r, entries))
		}
	}
	return answers
}

func (v Installed) answer(r *Record, entries []affected) answer {
	// A record about a module without a suffix can rarely name a release 2, unless it shows that it can.
	_, suffix, _ := module.SplitPathVersion(v.Name)
	belowTwo := !slices.ContainsFunc(entries, affected.reachesMajorTwo)
	limited := belowTwo && v.Ecosystem == Go && suffix == ""
	beyondRecord := limited && v.outsideModule()
	if v.Ecosystem == Bitnami && slices.ContainsFunc(entries, affected.namesCommit) { // as copied from GitHub's record
		beyondRecord = belowTwo && fromMajorTwo(v.Version)
	}
	var m Match
	for _, a := range entries {
		if a.onLinux() {
			m = m.or(v.matchEntry(a, beyondRecord), v.ordering())
		}
	}
	listed := m.State == Affected && slices.ContainsFunc(entries, v.listedIn)
	m.MayHideFix = m.open && limited && r.Published() && !listed
	switch {
	case r.announcesUpdate():
		return answer{m, rough}
	case !beyondRecord || listed:
		return answer{m, exact}
	case m.MayHideFix:
		m.State = Undetermined
		return answer{m, rough}
	case m.open: // a site means its open range
		return answer{m, exact}
	}
	return answer{m, indirect}
}

// outsideModule reports whether a release is no valid version of its Go module, as with Vault 2 and OpenBao 2, whose
// modules lack the suffix "/v2".
func (v Installed) outsideModule() bool {
	_, major, _ := module.SplitPathVersion(v.Name)
	return v.Ecosystem == Go && goOrder.valid(v.Version) && module.CheckPathMajor(semantic(v.Version), major) != nil
}

func (v Installed) matchEntry(a affected, byCommit bool) Match {
	order := v.ordering()
	ranges := a.Ranges
	// Go's database moves the releases that it cannot express into custom ranges.
	endsInCustom := slices.ContainsFunc(a.Specific.CustomRanges, versionRange.reachesMajorTwo)
	if endsInCustom && v.outsideModule() {
		ranges = a.Specific.CustomRanges
	}
	ranges = slices.DeleteFunc(slices.Clone(ranges), func(r versionRange) bool { return r.Type == "GIT" })
	if !order.valid(v.Version) || len(ranges) == 0 && !bytes.ContainsRune(a.Versions, '"') {
		return Match{State: Undetermined}
	}
	var m Match
	for _, r := range ranges {
		if byCommit {
			r = r.endedByCommit()
			m = m.or(r.matchCommit(v.Committed), order)
		}
		m = m.or(r.match(v.Version, order), order)
	}
	if m.open && endsInCustom {
		for _, r := range a.Specific.CustomRanges {
			m = m.or(r.match(v.Version, order), order)
		}
	}
	if m.State != Affected && v.listedIn(a) {
		return Match{State: Affected, Fixed: m.Fixed}
	}
	return m
}

func (a affected) onLinux() bool {
	return len(a.Specific.Imports) == 0 || slices.ContainsFunc(a.Specific.Imports, Import.OnLinux)
}

func (a affected) reachesMajorTwo() bool {
	return slices.ContainsFunc(slices.Concat(a.Ranges, a.Specific.CustomRanges), versionRange.reachesMajorTwo)
}

func (a affected) namesCommit() bool {
	return slices.ContainsFunc(a.Ranges, func(r versionRange) bool { return slices.ContainsFunc(r.Events, event.isCommit) })
}

// listedIn reports whether the version, with or without its edition, is among those that an entry enumerates.
func (v Installed) listedIn(a affected) bool {
	version := strings.TrimPrefix(v.Version, "v")
	release, _, _ := strings.Cut(version, "+ent")
	if !bytes.Contains(a.Versions, []byte(release)) && !bytes.ContainsRune(a.Versions, '\\') {
		return false
	}
	var versions []string
	_ = json.Unmarshal(a.Versions, &versions) // what is no string equals no version
	return slices.ContainsFunc(versions, func(listed string) bool {
		listed = strings.TrimPrefix(listed, "v")
		return listed == version || listed == release
	})
}
