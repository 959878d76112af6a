package auditsearch

import (
	"encoding/json/jsontext"
	"slices"
	"strings"
	"testing"
)

func TestHugeRequestIsFoundAndSpoilsNoOtherSearch(t *testing.T) {
	data := `"data":{"a":"` + strings.Repeat("x", maxLine/2) + `",` + strings.Repeat(`"}\"":[{}],`, maxLine/20) + `"b":1},`
	huge := strings.Replace(line("request", "huge", second(1)), `"id"`, data+`"id"`, 1)
	tr := newTrail(t)
	tr.seal("one", pair("a", noon)+huge+line("response", "huge", second(2))+pair("c", second(3)))
	tr.expect("a huge c")
	expectReports(t, slices.Concat(tr.problems, tr.warnings))

	tr.Paths = []string{"huge"}
	const want = `{"request":{"data":{"shortened":true},"id":"huge","operation":"read","path":"huge"},"time":"2027-01-31T12:00:01Z","type":"request"}`
	if got := tr.lines(); !strings.HasPrefix(got, want+"\n") {
		t.Errorf("got %.300q", got)
	}
	expectReports(t, slices.Concat(tr.problems, tr.warnings), "1 entry of more than 24 MiB")
}

func TestShortenerCutsAStringOutsideItsEscapes(t *testing.T) {
	const escapes = `\u00e4\"\\`
	for shift := range len(escapes) {
		var s shortener
		s.write([]byte(`{"error":"` + strings.Repeat("x", maxValue-shift) + strings.Repeat(escapes, 10) + `","policies":[1]}`))
		if !jsontext.Value(s.kept).IsValid() || len(s.kept) > maxValue+50 || !strings.HasSuffix(string(s.kept), `","policies":[1]}`) {
			t.Errorf("with %d bytes less, it ends with %s", shift, s.kept[maxValue-10:])
		}
	}
}

func FuzzShortener(f *testing.F) {
	f.Add(`{"request":{"data":{"a":"\u0022\"}"}},"time":"x"}`)
	f.Fuzz(func(t *testing.T, text string) {
		var s shortener
		s.write([]byte(text))
		if len(text) < maxValue && string(s.kept) != text {
			t.Errorf("%q has become %q", text, s.kept)
		}
	})
}
