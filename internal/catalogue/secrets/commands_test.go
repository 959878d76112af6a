package secrets_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/secrets"
)

func TestInArguments(t *testing.T) {
	for line, want := range map[string]string{
		"/usr/bin/vault|server|-config=/etc/vault.d":       "",
		"vault|login|-method|userpass|username=kim":        "",
		"vault|write|auth/approle/role/a|token_ttl=1h":     "",
		"sh|-c|vault login $TOKEN":                         "",
		"sudo|-u|vault|vault|operator|unseal|czNjcmV0":     "an unseal key",
		"sh|-c|vault login s3cret && sleep 1":              "a token",
		"env|VAULT_TOKEN=s3cret|backup":                    "a secret in a variable",
		"curl|-H|X-Vault-Token: s3cret|https://v":          "a token in a header",
		"/opt/vault|server|-dev|-dev-root-token-id=s3cret": "a password or a token",
	} {
		if got := secrets.InArguments([]byte(strings.ReplaceAll(line, "|", "\x00") + "\x00")); got != want {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
}

func FuzzRedactHistory(f *testing.F) {
	f.Add("ls\nvault login \\\n s3cret\n\\")
	f.Fuzz(func(t *testing.T, history string) {
		once := secrets.RedactHistory(history)
		if twice := secrets.RedactHistory(once); twice != once {
			t.Errorf("%q becomes %q and then %q", history, once, twice)
		}
	})
}

// BenchmarkHistory reads a history of ten times bash's usual 2000 lines, of which every other one is for the server.
func BenchmarkHistory(b *testing.B) {
	history := strings.Repeat("journalctl -u ssh --since today\nvault kv get -field=password secret/team/database\n", 10_000)
	b.SetBytes(int64(len(history)))
	for b.Loop() {
		for _, entry := range secrets.Entries(history) {
			secrets.Commands(entry)
		}
	}
}
