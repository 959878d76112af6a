package resource

import (
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/secrets"
	"github.com/strongroom/strongroom/internal/catalogue/serverconfig"
	"github.com/strongroom/strongroom/internal/vault/config"
)

// FuzzListenAddresses: each address of a listener has a port, and none is dialled twice; nonsense is refused by the dialler.
func FuzzListenAddresses(f *testing.F) {
	for _, s := range []string{"[::]:8200", "0.0.0.0:8200", ":8200", "10.1.2.3:8300", "[::1]", "vault", "", "[2001:db8::1]:1", "]:", "::"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, address string) {
		block := fmt.Sprintf("listener \"tcp\" {\n address = %q\n}\n", address)
		settings, err := config.Parse("vault.hcl", []byte(block+block+"listener \"tcp\" {}\n"))
		if err != nil {
			t.Skip("not a text of HCL")
		}
		got := serverconfig.Addresses(settings)
		if len(got) == 0 || len(got) > 2 {
			t.Errorf("%q gives %q", address, got)
		}
		for _, a := range got {
			if !strings.Contains(a, ":") {
				t.Errorf("%q gives %q", address, a)
			}
		}
	})
}

// FuzzSecrets: a secret under a forbidden name is found, whatever it is, and never told.
func FuzzSecrets(f *testing.F) {
	for _, s := range []string{"hush", "env://X", "/run/x", "", "a=b token=xyzzy", "hvs.CAESIJ1234567890abcdefghij", "https://a:b@c"} {
		f.Add(s)
	}
	v := &VaultConfig{Secrets: []string{"token"}}
	f.Fuzz(func(t *testing.T, value string) {
		what := v.secret("seal.transit.token", value)
		if what == "" && !secrets.IsReference(value) {
			t.Errorf("%q is not seen", value)
		}
		if len(value) > 20 && strings.Contains(what, value) {
			t.Errorf("%q is told", value)
		}
	})
}
