package attributes

import (
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/plugin/packer"
)

func TestAStatementMayBeValidForEver(t *testing.T) {
	for text, want := range map[string]string{
		"9999-12-31":                "9999-12-31T23:59:59Z",
		"9999-12-31T23:59:59-05:00": "9999-12-31T23:59:59Z",
		"2027-06-30":                "2027-07-01T00:00:00Z",
		"2027-06-30T02:00:00+02:00": "2027-06-30T00:00:00Z",
	} {
		var wrong packer.Errors
		got := (&SigningConfig{Key: "key.pem", ValidUntil: text}).Check(&wrong)
		if wrong.Err() != nil || got.Format(time.RFC3339) != want {
			t.Errorf("%q reads as %s, %v; want %s", text, got, wrong.Err(), want)
		}
	}
}
