package feed

import (
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"slices"
	"strings"
	"time"
)

// Record is an advisory in the OSV format (https://ossf.github.io/osv-schema/).
type Record struct {
	ID        string     `json:"id"`
	Modified  time.Time  `json:"modified"`
	Withdrawn string     `json:"withdrawn"`
	Aliases   []string   `json:"aliases"`
	Upstream  []string   `json:"upstream"`
	Summary   string     `json:"summary"`
	Details   string     `json:"details"`
	Severity  []vector   `json:"severity"`
	Affected  []affected `json:"affected"`
	Database  struct {
		Severity any `json:"severity"` // a word in the records of GitHub and Bitnami
	} `json:"database_specific"`

	fixedReleases []string // of Vault, from the details
}

// affected lists the affected versions of one package.
type affected struct {
	Package  Package        `json:"package"`
	Severity []vector       `json:"severity"`
	Ranges   []versionRange `json:"ranges"`
	Versions jsontext.Value `json:"versions"` // most of a feed's bytes, and rarely needed
	Specific struct {
		Urgency string `json:"urgency"` // Debian's own rating
		// CustomRanges contain releases that are no valid versions of their Go module, such as OpenBao's.
		CustomRanges []versionRange `json:"custom_ranges"`
		Imports      []Import       `json:"imports"`
	} `json:"ecosystem_specific"`
}

// entries returns what a record says about a package.
func (r *Record) entries(p Package) []affected {
	return slices.DeleteFunc(slices.Clone(r.Affected), func(a affected) bool { return a.Package != p })
}

// lenient accepts what encoding/json accepts.
var lenient = json.JoinOptions(jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))

// parseRecord uses version 2 of Go's JSON package, because a scan spends most of its time here.
func parseRecord(content []byte) (*Record, error) {
	r := new(Record)
	if err := json.Unmarshal(content, r, lenient); err != nil {
		return nil, err
	}
	if r.ID == "" {
		return nil, errors.New("the record has no id")
	}
	r.fixedReleases = fixedReleases(r.Details)
	r.Summary, r.Details = cmp.Or(r.Summary, firstSentence(r.Details)), ""
	return r, nil
}

// firstSentence stands in for the summary, which Debian's records lack.
func firstSentence(details string) string {
	details = strings.TrimPrefix(details, "In the Linux kernel, the following vulnerability has been resolved:")
	details = strings.TrimSpace(details)
	for _, end := range []string{"\n\n", "  ", ". "} {
		details, _, _ = strings.Cut(details, end)
	}
	const longest = 300
	details = strings.ToValidUTF8(details[:min(len(details), longest)], "")
	return strings.Clone(strings.Join(strings.Fields(details), " "))
}

// Vulnerabilities returns the best-known names of what a record is about, so that the records of several databases
// about one flaw agree. These are its CVEs, or else its ID at GitHub, or else its own ID.
func (r *Record) Vulnerabilities() []string {
	all := slices.Concat([]string{strings.TrimPrefix(r.ID, "DEBIAN-")}, r.Aliases, r.Upstream)
	slices.Sort(all)
	for _, prefix := range []string{"CVE-", "GHSA-"} {
		names := slices.DeleteFunc(slices.Clone(all), func(id string) bool { return !strings.HasPrefix(id, prefix) })
		if len(names) > 0 {
			return slices.Compact(names)
		}
	}
	return []string{r.ID}
}

// Published reports whether a record is from one of the public databases, and not a site's own.
func (r *Record) Published() bool {
	database, _, _ := strings.Cut(r.ID, "-")
	return slices.Contains([]string{"BIT", "CVE", "DEBIAN", "DLA", "DSA", "DTSA", "GHSA", "GO", "MAL"}, database)
}

// announcesUpdate reports whether a record is one of Debian's announcements. It names all flaws that an update fixes in
// any release, so it is less precise than the record about each flaw.
func (r *Record) announcesUpdate() bool {
	return strings.HasPrefix(r.ID, "DSA-") || strings.HasPrefix(r.ID, "DLA-")
}
