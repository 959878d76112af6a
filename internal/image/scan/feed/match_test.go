package feed

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

var (
	openssl = Package{"Debian:13", "openssl"}
	stdlib  = Package{Go, "stdlib"}
	openbao = Package{Go, "github.com/openbao/openbao"}
)

// ranges returns the ranges for events such as "introduced=0 fixed=1.2".
func ranges(events string) string {
	var list []string
	for e := range strings.FieldsSeq(events) {
		kind, version, _ := strings.Cut(e, "=")
		list = append(list, fmt.Sprintf("{%q:%q}", kind, version))
	}
	return `[{"type":"ECOSYSTEM","events":[` + strings.Join(list, ",") + `]}]`
}

// record returns a record with one entry. more contains further members of that entry.
func record(t testing.TB, id string, p Package, events, more string) *Record {
	t.Helper()
	r, err := parseRecord(fmt.Appendf(nil, `{"id":%q,"affected":[{"package":{"ecosystem":%q,"name":%q},"ranges":%s%s}]}`,
		id, p.Ecosystem, p.Name, ranges(events), more))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func describe(m Match) string {
	return strings.TrimSpace([]string{"unaffected", "undetermined", "affected"}[m.State] + " " + m.Fixed)
}

func TestMatchEvaluatesRanges(t *testing.T) {
	const lines = "introduced=0 fixed=1.25.13 introduced=1.26.0-0 fixed=1.26.6 introduced=1.27.0-0 fixed=1.27.0-rc.3"
	for _, c := range []struct {
		p                           Package
		version, events, more, want string
	}{
		{openssl, "3.5.1-1", "introduced=0 fixed=3.5.1-1+deb13u1", "", "affected 3.5.1-1+deb13u1"},
		{openssl, "3.5.1-1+deb13u1", "introduced=0 fixed=3.5.1-1+deb13u1", "", "unaffected"},
		{openssl, "3.5.4-1~deb13u1", "introduced=0 fixed=3.5.4-1", "", "affected 3.5.4-1"},
		{openssl, "3.5.10-1", "introduced=0 fixed=3.5.9-1", "", "unaffected"},
		{openssl, "1:1.0-1", "introduced=0 fixed=2.0-1", "", "unaffected"},
		{openssl, "0~git1-1", "introduced=0", "", "affected"},
		{openssl, "1.0-1", "introduced=2.0-1", "", "unaffected"},
		{openssl, "2.0-1", "introduced=2.0-1 last_affected=2.0-1", "", "affected"},
		{openssl, "2.0-2", "introduced=2.0-1 last_affected=2.0-1", "", "unaffected"},
		{openssl, "3.0-1", "fixed=4.0-1 introduced=3.0-1 fixed=2.0-1 introduced=0", "", "affected 4.0-1"},
		{openssl, "9.0-1+b1", "introduced=0 fixed=1.0-1", `,"versions":["9.0-1\u002bb1"]`, "affected"},
		{openssl, "9.0-1", "introduced=0 fixed=1.0-1", `,"versions":["19.0-1"]`, "unaffected"},
		{openssl, "1.0-1", "introduced=0 fixed=<unfixed>", "", "undetermined"},
		{openssl, "1.0-1", "fixed=2.0-1", "", "undetermined"},
		{stdlib, "1.26.5", lines, "", "affected 1.26.6"},
		{stdlib, "1.25.13", lines, "", "unaffected"},
		{stdlib, "1.20", lines, "", "affected 1.25.13"},
		{stdlib, "1.27rc2", lines, "", "affected 1.27.0-rc.3"},
		{stdlib, "1.27.0", lines, "", "unaffected"},
		{stdlib, "", lines, "", "undetermined"},
		{stdlib, "1.26.5", lines, `,"ecosystem_specific":{"imports":[{"goos":["windows"]}]}`, "unaffected"},
		{stdlib, "1.26.5", lines, `,"ecosystem_specific":{"imports":[{"goos":["windows"]},{}]}`, "affected 1.26.6"},
	} {
		got := Installed{Package: c.p, Version: c.version}.Match([]*Record{record(t, "X-1", c.p, c.events, c.more)})
		if describe(got) != c.want {
			t.Errorf("%s in %s%s: got %s, want %s", c.version, c.events, c.more, describe(got), c.want)
		}
	}
}

func TestMatchUnderstandsReleasesThatAreNoVersionsOfTheirModule(t *testing.T) {
	const commit = "0.0.0-20260325142553-0123456789ab"
	before, after := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC), time.Date(2026, 4, 1, 0, 0, 0, 0, time.UTC)
	open := record(t, "GO-1", openbao, "introduced=0", "")
	bounded := record(t, "GHSA-1", openbao, "introduced=0 last_affected=2.5.1", "")
	byCommit := record(t, "GO-2", openbao, "introduced=0 fixed="+commit, "")
	custom := record(t, "GO-3", openbao, "introduced=0",
		`,"ecosystem_specific":{"custom_ranges":`+ranges("introduced=0 fixed=2.5.2")+"}")
	for i, c := range []struct {
		version   string
		committed time.Time
		records   []*Record
		want      string
	}{
		{"v2.5.1", before, []*Record{custom}, "affected 2.5.2"},
		{"v2.5.2", after, []*Record{custom}, "unaffected"},
		{"v2.5.1", before, []*Record{byCommit}, "affected " + commit},
		{"v2.5.2", after, []*Record{byCommit}, "unaffected"},
		{"v2.5.2", time.Time{}, []*Record{byCommit}, "undetermined " + commit},
		{"v2.5.2", after, []*Record{open}, "undetermined"},
		{"v2.5.1", before, []*Record{bounded, open}, "affected"},
		{"v2.5.2", after, []*Record{bounded, open}, "unaffected"},
	} {
		if got := describe(Installed{openbao, c.version, c.committed}.Match(c.records)); got != c.want {
			t.Errorf("case %d: got %s, want %s", i, got, c.want)
		}
	}
}

func TestAnnouncementYieldsToTheRecordOfTheFlaw(t *testing.T) {
	announcement := record(t, "DSA-1-1", openssl, "introduced=0 fixed=3.0-1", "")
	flaw := record(t, "DEBIAN-CVE-2099-1", openssl, "introduced=0 fixed=1.0-1", "")
	v := Installed{Package: openssl, Version: "2.0-1"}
	alone, both := describe(v.Match([]*Record{announcement})), describe(v.Match([]*Record{flaw, announcement}))
	if alone != "affected 3.0-1" || both != "unaffected" {
		t.Errorf("alone: %s; with the record of the flaw: %s", alone, both)
	}
}

func TestOpenRecordHidesNoFix(t *testing.T) {
	const commit = "0.0.0-20260325142553-0123456789ab"
	vault := Package{Go, "github.com/hashicorp/vault"}
	server := func(version string) Server { return Server{Installed{Package: vault, Version: version}, "vault"} }
	library := func(version string) Installed { return Installed{Package: openssl, Version: version} }
	openInDebian := record(t, "DEBIAN-CVE-2099-1", openssl, "introduced=0", "")
	announced := record(t, "DSA-1-1", openssl, "introduced=0 fixed=3.0-1", "")
	openInBitnami := record(t, "BIT-1", Package{Bitnami, "vault"}, "introduced=0", "")
	inText := record(t, "GHSA-1", vault, "introduced=0", "")
	inText.fixedReleases = []string{"2.0.4", "1.21.9"}
	for i, c := range []struct {
		match       func([]*Record) Match
		open, other *Record
		want        string
	}{
		{library("2.0-1").Match, openInDebian, announced, "affected 3.0-1"},
		{library("2.0-1").Match, openInDebian, record(t, "DLA-1-1", openssl, "introduced=0 fixed=2.0-2", ""), "affected 2.0-2"},
		{library("3.0-1").Match, openInDebian, announced, "affected"}, // a new bake would change nothing
		{server("v2.0.1").Match, openInBitnami, record(t, "GO-1", vault, "introduced=0 fixed="+commit, ""), "affected " + commit},
		{server("v2.0.1").Match, openInBitnami, inText, "affected 2.0.4"},
		{server("v1.21.1").Match, openInBitnami, inText, "affected 2.0.4"},
		{server("v1.21.1+ent").Match, openInBitnami, inText, "affected 1.21.9"},
		{server("v2.0.4").Match, openInBitnami, inText, "affected"},
	} {
		for _, records := range [][]*Record{{c.open, c.other}, {c.other, c.open}} {
			if got := describe(c.match(records)); got != c.want {
				t.Errorf("case %d: got %s, want %s", i, got, c.want)
			}
		}
	}
}

func TestVulnerabilitiesPreferCVEs(t *testing.T) {
	for want, r := range map[string]Record{
		"CVE-1":       {ID: "DEBIAN-CVE-1"},
		"CVE-1 CVE-2": {ID: "DSA-1-1", Upstream: []string{"CVE-2", "CVE-1", "DEBIAN-CVE-1"}},
		"GHSA-a":      {ID: "GO-1", Aliases: []string{"GHSA-a"}},
		"GO-1":        {ID: "GO-1"},
	} {
		if got := r.Vulnerabilities(); !slices.Equal(got, strings.Fields(want)) {
			t.Errorf("%s: got %v, want %s", r.ID, got, want)
		}
	}
}

func TestRatePrefersTheWordOfDebian(t *testing.T) {
	const critical = `,"severity":[{"score":"CVSS:3.1/AV:N/AC:L/PR:N/UI:N/S:U/C:H/I:H/A:H"}]`
	for more, want := range map[string]string{
		"":       "unrated 0",
		critical: "critical 9.8",
		critical + `,"ecosystem_specific":{"urgency":"not yet assigned"}`:                           "critical 9.8",
		critical + `,"ecosystem_specific":{"urgency":"unimportant"}`:                                "negligible 9.8",
		`,"ecosystem_specific":{"urgency":"low**"}`:                                                 "low 0",
		`,"severity":[{"score":"CVSS:3.0/AV:L/AC:L/PR:L/UI:N/S:U/C:N/I:N/A:H"}]`:                    "medium 5.5",
		`,"severity":[{"score":"CVSS:4.0/AV:N/AC:L/AT:N/PR:N/UI:N/VC:N/VI:N/VA:H/SC:N/SI:N/SA:N"}]`: "high 8.7",
		`,"severity":[{"score":"CVSS:3.1/nonsense"}]`:                                               "unrated 0",
	} {
		if got := fmt.Sprint(openssl.Rate([]*Record{record(t, "X-1", openssl, "introduced=0", more)})); got != want {
			t.Errorf("%s: got %s, want %s", more, got, want)
		}
	}
}

func FuzzRecord(f *testing.F) {
	f.Add([]byte(`{"id":"GO-1","details":"a. b","severity":[{"score":"CVSS:4.0/AV:N"}],"affected":[{"package":`+
		`{"ecosystem":"Go","name":"github.com/openbao/openbao"},"ranges":`+ranges("introduced=0 fixed=2.0.1")+`}]}`), "2.0.0")
	f.Fuzz(func(t *testing.T, content []byte, version string) {
		r, err := parseRecord(content)
		if err != nil {
			return
		}
		if len(r.Vulnerabilities()) == 0 {
			t.Error("the record is about nothing")
		}
		if m := (Server{Installed{Package: openbao, Version: version}, "openbao"}).Match([]*Record{r}); m.State == Unaffected && m.Fixed != "" {
			t.Errorf("as a server: %+v", m)
		}
		if len(Flaws([]*Record{r})) == 0 {
			t.Error("the record belongs to no flaw")
		}
		for _, a := range r.Affected {
			m := Installed{Package: a.Package, Version: version}.Match([]*Record{r})
			if _, score := a.Package.Rate([]*Record{r}); score > 10 || m.State == Unaffected && m.Fixed != "" {
				t.Errorf("%+v with the score %g", m, score)
			}
		}
	})
}

func FuzzLocation(f *testing.F) {
	f.Add([]byte(`{"cveMetadata":{"cveId":"CVE-1"},"containers":{"cna":{"affected":[{"programFiles":["b.c","a.c"]}]}}}`))
	f.Fuzz(func(t *testing.T, content []byte) {
		if l, err := parseLocation(content, "CVE-1"); err != nil && l.Files != nil || !slices.IsSorted(l.Files) {
			t.Errorf("got %v, %v", l, err)
		}
	})
}
