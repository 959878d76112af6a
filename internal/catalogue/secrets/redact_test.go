package secrets_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/secrets"
	"github.com/strongroom/strongroom/internal/vault/backends"
	"github.com/strongroom/strongroom/internal/vault/config"
)

func TestEverySecretOfAConfigurationIsRedacted(t *testing.T) {
	texts := []string{
		`accountKey = "4711"`, `key = "4711"`, `pin = 4711`, `{"auth_info": "digest:a:4711"}`,
		`a = "host=db password='x 4711'"`, `a = "postgres://db/v?password=4711&b=c"`, `a = "db;password=4711"`,
		`a = "provider=aws secret_access_key=47114711"`,
	}
	for _, name := range backends.SecretNames() {
		texts = append(texts, fmt.Sprintf(`%s = "4711"`, name))
	}
	for _, text := range texts {
		got := secrets.Redact(text)
		if _, err := config.Parse("test.hcl", []byte(got)); err != nil || strings.Contains(got, "4711") {
			t.Errorf("%s becomes %s: %v", text, got, err)
		}
	}
}
