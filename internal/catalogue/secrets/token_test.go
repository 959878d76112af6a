package secrets

import (
	"strings"
	"testing"
)

var token = "hv" + "s." + strings.Repeat("aB3dE5gH", 3)

// The hand-written scan finds what the expression finds, by which captures are redacted.
func FuzzHoldsToken(f *testing.F) {
	for _, s := range []string{"", token, "x" + token, "a.s.abcdefghijklmnopqrstuvwx", "hvs.", "_hvs.aaaaaaaaaaaaaaaaaaaaaaaa", "hvb.-----_____-----_____", "hvs.s.b.r."} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if got, want := HoldsToken(b), vaultToken().Match(b); got != want {
			t.Fatalf("%q: %v, the expression says %v", b, got, want)
		}
	})
}
