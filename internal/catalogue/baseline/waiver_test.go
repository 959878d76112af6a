package baseline_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const goodWaivers = `# agreed on 2026-11-02
waivers:
  - control: time-source-known
    reason: >
      the clock of the hypervisor is used until the new time servers are there
    owner: network team
    expires: 2027-01-31T00:00:00Z
  - {control: memory-swap-off, reason: migration, owner: storage team, expires: 2027-01-31}
`

var bakedAt = time.Date(2026, 11, 22, 0, 0, 0, 0, time.UTC)

// waivable is the text with the names of controls that the catalogue has.
func waivable(text string) string {
	return strings.Replace(text, "time-source-known", "clock-disciplined", 1)
}

func waive(t *testing.T, text string, now time.Time) (*baseline.Baseline, error) {
	t.Helper()
	b := checktest.Compile(t, checktest.Profile())
	w, err := baseline.ParseWaivers("waivers.yaml", []byte(text))
	if err != nil {
		return nil, err
	}
	return b, b.Waive(w, control.Lapsed(now))
}

func TestWaiversTravelInTheBaseline(t *testing.T) {
	b, err := waive(t, waivable(goodWaivers), bakedAt)
	must.NoError(t, err)
	j, err := b.JSON()
	must.NoError(t, err)
	decoded, _, err := baseline.DecodeBytes(j)
	must.NoError(t, err)
	again, err := decoded.JSON()
	must.NoError(t, err)
	if !bytes.Equal(j, again) {
		t.Error(firstDifference(string(j), string(again)))
	}
	if len(decoded.Waivers) != 2 || decoded.Waivers[0].Control != "clock-disciplined" {
		t.Fatalf("waivers %+v", decoded.Waivers)
	}
	clock, swap := decoded.Waiver("clock-disciplined"), decoded.Waiver("memory-swap-off")
	if want := time.Date(2027, 1, 31, 0, 0, 0, 0, time.UTC); !clock.Expires.Equal(want) || clock.Owner != "network team" || !strings.HasSuffix(clock.Reason, "are there") {
		t.Errorf("%+v", clock)
	}
	if want := time.Date(2027, 2, 1, 0, 0, 0, 0, time.UTC); !swap.Expires.Equal(want) {
		t.Errorf("a day ends at %s", swap.Expires)
	}
	if decoded.Waiver("ssh-absent") != nil {
		t.Error("a control that nobody waived has a waiver")
	}
	plain, err := checktest.Compile(t, checktest.Profile()).Digest()
	must.NoError(t, err)
	if digest, _ := b.Digest(); digest == plain {
		t.Error("a waiver does not change the digest")
	}
}

func TestMistakesOfWaiversNameFileAndLine(t *testing.T) {
	cases := map[string]struct{ old, new, place, says string }{
		"unknown key":                 {"owner: network", "owners: network", "waivers.yaml:6:", `unknown key "owners"`},
		"unknown key on top":          {"waivers:", "waiver:", "waivers.yaml:2:", `unknown key "waiver"`},
		"unknown control":             {"clock-disciplined", "clock-undisciplined", "waivers.yaml:3:", "no such control"},
		"control of another profile":  {"clock-disciplined", "memory-lock-enforced", "waivers.yaml:3:", "no such control"},
		"procedure":                   {"clock-disciplined", "offboarding-done", "waivers.yaml:3:", "is a procedure, which never fails"},
		"twice":                       {"clock-disciplined", "memory-swap-off", "waivers.yaml:8:", "duplicate of line 3"},
		"no control":                  {"control: clock-disciplined\n    ", "", "waivers.yaml:3:", "not a control ID"},
		"reason is missing":           {"reason: migration, ", "", "waivers.yaml:8:", "reason is missing"},
		"empty reason":                {"reason: migration", "reason: '  '", "waivers.yaml:8:", "reason is missing"},
		"owner is missing":            {", owner: storage team", "", "waivers.yaml:8:", "owner is missing"},
		"expires is missing":          {", expires: 2027-01-31}", "}", "waivers.yaml:8:", "expires is missing"},
		"half a date":                 {"expires: 2027-01-31}", "expires: 2027-01}", "waivers.yaml:8:", `"2027-01"`},
		"a year":                      {"expires: 2027-01-31}", "expires: 2027}", "waivers.yaml:8:", `"2027"`},
		"another offset":              {"00:00:00Z", "00:00:00+01:00", "waivers.yaml:3:", "UTC"},
		"no offset":                   {"00:00:00Z", "00:00:00", "waivers.yaml:3:", "UTC"},
		"expired":                     {"expires: 2027-01-31}", "expires: 2026-11-21}", "waivers.yaml:8:", "expired (2026-11-21)"},
		"more than one YAML document": {"  - {control", "---\n  - {control", "waivers.yaml:", "more than one YAML document"},
		"alias":                       {"reason: migration", "reason: *r", "waivers.yaml", "unknown anchor"},
		"wrong type":                  {"owner: storage team", "owner: [storage]", "waivers.yaml:", "owner: want a single value"},
		"key twice":                   {"reason: migration", "reason: migration, reason: other", "waivers.yaml:", "already defined"},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			good := waivable(goodWaivers)
			text := strings.Replace(good, c.old, c.new, 1)
			if text == good {
				t.Fatal("the case changes nothing")
			}
			_, err := waive(t, text, bakedAt)
			if err == nil || !strings.Contains(hints.Render(err), c.place) || !strings.Contains(hints.Render(err), c.says) {
				t.Errorf("got %v, want it to name %q and say %q", err, c.place, c.says)
			}
		})
	}
	for name, text := range map[string]string{"nothing": "", "a comment": "# none\n", "no list": "waivers:\n", "empty list": "waivers: []\n", "a word": "none\n"} {
		if _, err := waive(t, text, bakedAt); err == nil || !strings.Contains(err.Error(), "waivers.yaml:1") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// A day that is today still covers it.
func TestAWaiverOfTodayHasNotExpired(t *testing.T) {
	if _, err := waive(t, waivable(strings.Replace(goodWaivers, "expires: 2027-01-31}", "expires: 2026-11-22}", 1)), bakedAt.Add(23*time.Hour)); err != nil {
		t.Error(err)
	}
}

// A baseline on a host is read as strictly as the file that it came from.
func TestDecodeRefusesWaiversThatMeanNothing(t *testing.T) {
	b, err := waive(t, waivable(goodWaivers), bakedAt)
	must.NoError(t, err)
	j, err := b.JSON()
	must.NoError(t, err)
	for says, edit := range map[string][2]string{
		"no such control":    {`"control": "clock-disciplined"`, `"control": "clock-undisciplined"`},
		": duplicate":        {`"control": "clock-disciplined"`, `"control": "memory-swap-off"`},
		"owner is missing":   {`"owner": "network team"`, `"owner": ""`},
		"expires is missing": {`"expires": "2027-01-31T00:00:00Z"`, `"expires": "0001-01-01T00:00:00Z"`},
		"unknown field":      {`"owner": "network team"`, `"owner": "network team", "forever": true`},
	} {
		text := strings.Replace(string(j), edit[0], edit[1], 1)
		if text == string(j) {
			t.Fatalf("%s: the case changes nothing", says)
		}
		if _, _, err := baseline.DecodeBytes([]byte(text)); err == nil || !strings.Contains(hints.Render(err), says) {
			t.Errorf("got %v, want %q", err, says)
		}
	}
}

func FuzzParseWaivers(f *testing.F) {
	f.Add([]byte(waivable(goodWaivers)))
	f.Add([]byte("waivers:\n- {control: a-b, reason: r, owner: o, expires: 9999-12-30}\n"))
	f.Add([]byte("waivers: [~]"))
	f.Add([]byte("waivers: &a [*a]"))
	f.Add([]byte("<<: {waivers: []}"))
	b := checktest.Compile(f, checktest.Profile())
	f.Fuzz(func(t *testing.T, raw []byte) {
		w, err := baseline.ParseWaivers("waivers.yaml", raw)
		if err != nil {
			if !strings.HasPrefix(hints.Render(err), "waivers.yaml") {
				t.Errorf("the error does not name the file: %v", err)
			}
			return
		}
		b.Waivers = nil
		if err := b.Waive(w, control.Lapsed(bakedAt)); err != nil {
			return
		}
		j, err := b.JSON()
		must.NoError(t, err)
		if _, _, err := baseline.DecodeBytes(j); err != nil {
			t.Errorf("accepted waivers make a baseline that cannot be read: %v", err)
		}
	})
}

func TestCloudIgnoresWaiversForWhatItsProviderDoes(t *testing.T) {
	w := must.Get(baseline.ParseWaivers("waivers.yaml", []byte(`waivers:
  - {control: data-encrypted, reason: EBS encrypts it, owner: us, expires: 2020-01-31}
  - {control: firmware-secure-boot-on, reason: no keys, owner: us, expires: never}
`)))
	p := checktest.Profile()
	p.Platform = "cloud"
	b := checktest.Compile(t, p)
	must.NoError(t, b.Waive(w, control.Lapsed(bakedAt)))
	if len(b.Waivers) > 0 || len(b.Notices) != 2 || !strings.Contains(b.Notices[0], "waivers.yaml:2: the waiver for data-encrypted is ignored") {
		t.Errorf("waivers %+v, notices %q", b.Waivers, b.Notices)
	}
}
