package secrets_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/secrets"
)

func TestIsReference(t *testing.T) {
	key := "/" + strings.Repeat("aB3dE5gH/7jK9", 3) // 40 characters, as AWS has them
	for value, want := range map[string]bool{
		"": true, "env://TOKEN": true, "file:///run/token": true, "/run/credentials/vault.service/token": true, "${token}": true, "$TOKEN": true, "{{ token }}": true, "<token>": true, "...": true,
		"hunter2": false, "$ecret": false, "${a}b": false, "<": false, "env:x": false, key: false, "/aB3dE5gH7jK9mNpQ==": false,
	} {
		if secrets.IsReference(value) != want {
			t.Errorf("%q: %v", value, !want)
		}
	}
}

func TestExamplesAreNoLiterals(t *testing.T) {
	for value, want := range map[string]bool{
		"AAAA-BBBB-CCCC-DDDD": false, "your-token": false, "REPLACE_ME": false, "change-me": false, "AKIAIOSFODNN7EXAMPLE": false, "changeme": false, "${x}": false,
		"hunter2": true, "/" + strings.Repeat("aB3dE5gH/7jK9", 3): true, "/run/token": false, "a b c d": true, "correct-horse-battery": true, "4711-0815": true, "change-of-heart": true,
	} {
		if secrets.IsLiteral(value) != want {
			t.Errorf("%q: %v", value, !want)
		}
	}
}

func TestAssignments(t *testing.T) {
	for text, want := range map[string]string{
		`token = "a b"`: "token:a b", `"pin": "1"`: "pin:1", "export PASSWORD=x y": "PASSWORD:x", `a="1", b = "2"`: "a:1 b:2", `token = ""`: "token:",
		"the token: see below": "", "password = the one of the HSM": "", "a = b": "",
	} {
		var got []string
		for name, value := range secrets.Assignments(text) {
			got = append(got, name+":"+value)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q: %q", text, got)
		}
	}
}
