package secrets_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/secrets"
)

func TestUnsealKeysInScriptsAreFoundAndRedacted(t *testing.T) {
	for _, key := range []string{strings.Repeat("aB3+", 11), strings.Repeat("aB3+", 10) + "aB3=", strings.Repeat("a1", 33)} {
		script := "#!/bin/sh\necho vault unseal begins\nK1='" + key + "'\nvault operator unseal $K1\n"
		redacted := secrets.Redact(secrets.RedactScript(script))
		for _, text := range []string{script, redacted} {
			if got := secrets.InScript(text); !slices.Equal(got, []int{3}) {
				t.Errorf("lines %v of %q", got, text)
			}
		}
		if all := redacted + secrets.Redact(`["vault","operator","unseal","`+key+`"]`); strings.Contains(all, key) {
			t.Errorf("the key remains in %q", all)
		}
	}
}
