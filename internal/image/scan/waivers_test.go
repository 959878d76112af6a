package scan

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image/scan/feed"
	"github.com/strongroom/strongroom/internal/image/scan/scantest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const someWaivers = `waivers:
  - {vulnerability: go-2099-0005, component: /usr/bin/vault, reason: not used, owner: ops, expires: 2099-01-31}
  - {vulnerability: CVE-2099-9999, reason: gone, owner: ops, expires: never}
`

func TestWaiverAcceptsItsFindingThroughItsLastDay(t *testing.T) {
	o := Options{
		Feeds: []string{scantest.Feed(t, planted[4])}, FailOn: feed.Low, Waivers: filepath.Join(t.TempDir(), "accepted.yaml"),
		Now: time.Date(2099, 1, 31, 23, 59, 59, 0, time.UTC),
	}
	must.NoError(t, os.WriteFile(o.Waivers, []byte(someWaivers), 0o644))
	schema := must.Get(jsonschema.NewCompiler().Compile("../../../docs/schema/scan-v1.json"))
	check := func(status string, failing int, says string) {
		t.Helper()
		r := mustScan(t, baked(t, inventory()), o)
		expect(t, r.Findings, "0005 hostcheck affected upgrade", "0005 server "+status+" upgrade")
		text := string(written(t, WriteText, r))
		if r.Counts.Failing != failing || !strings.Contains(text, says) || !strings.Contains(text, "no finding: CVE-2099-9999") {
			t.Errorf("%d findings fail, want %d and %q:\n%s", r.Counts.Failing, failing, says, text)
		}
		must.NoError(t, schema.Validate(must.Get(jsonschema.UnmarshalJSON(bytes.NewReader(written(t, WriteJSON, r))))))
	}
	check("ignored", 1, "until 2099-01-31, ops: not used")
	o.Now = o.Now.Add(time.Second)
	check("affected", 2, "expired: go-2099-0005 (ops, 2099-01-31)")
}

func TestMistakesInWaiversNameTheirLine(t *testing.T) {
	for entry, want := range map[string]string{
		"{vulnerability: CVE-1, owner: o, expires: never}":                    "reason is missing",
		"{vulnerability: CVE-1, reason: r, expires: never}":                   "owner is missing",
		"{vulnerability: CVE-1, reason: r, owner: o}":                         "expires is missing",
		"{vulnerability: CVE-1, reason: r, owner: o, expires: 1.2.2027}":      "nor a date",
		"{vulnerability: cve-2099-9999, reason: r, owner: o, expires: never}": "duplicate of line 3",
		"{vulnerability: CVE-*}":                                              "not one ID",
		"{control: swap-off}":                                                 "control",
		"":                                                                    "empty",
	} {
		_, err := parseWaivers("w.yaml", []byte(someWaivers+"  - "+entry))
		if err == nil || !strings.Contains(err.Error(), "w.yaml:4") || !strings.Contains(hints.Render(err), want) {
			t.Errorf("%s: got %v, want %q", entry, err, want)
		}
	}
}

func FuzzWaivers(f *testing.F) {
	f.Add([]byte(someWaivers))
	f.Add([]byte("waivers: []"))
	f.Add([]byte("waivers: !!null [a]"))
	f.Add([]byte("waivers: !!null {a: b}"))
	f.Fuzz(func(t *testing.T, content []byte) {
		waivers, _ := parseWaivers("w.yaml", content)
		for _, w := range waivers.list {
			if w.vulnerability == "" || w.Reason == "" || w.Owner == "" {
				t.Errorf("incomplete: %+v", w)
			}
		}
	})
}

func TestAcceptingAnAdvisoryLeavesTheOtherFlawOfASharedRecord(t *testing.T) {
	named := func(id string, aliases ...string) scantest.Object {
		r := planted[3].Record()
		r["id"] = id
		r["aliases"] = aliases
		return r
	}
	records := scantest.Zip(t, named("GHSA-a", "CVE-2099-0001"), named("GHSA-b", "CVE-2099-0002"),
		named("GO-1", "CVE-2099-0001", "CVE-2099-0002", "GHSA-a", "GHSA-b"))
	r := mustScan(t, baked(t, inventory()), Options{Feeds: []string{records}, Ignore: []string{"GHSA-a"}})
	expect(t, r.Findings, "0001 server ignored upgrade", "0002 server affected upgrade")
}

func TestWaiverForAnotherComponentIsToldWhereItsFindingIs(t *testing.T) {
	r := mustScan(t, baked(t, inventory()), Options{Feeds: []string{scantest.Feed(t, planted[3])}})
	const content = "waivers: [{vulnerability: CVE-2099-0004, component: vault, reason: r, owner: o, expires: never}]"
	r.waive(must.Get(parseWaivers("w.yaml", []byte(content))), time.Now())
	expect(t, r.Findings, "0004 server affected upgrade")
	if want := `CVE-2099-0004 (its component is "` + vault + `", not "vault")`; !strings.Contains(strings.Join(r.Notices, "\n"), want) {
		t.Errorf("got %q, want %s", r.Notices, want)
	}
}
