package plugins_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/plugins"
	"github.com/strongroom/strongroom/internal/catalogue/server"
)

var (
	one, two       = strings.Repeat("1", 64), strings.Repeat("2", 64)
	vault, openbao = server.Products[0], server.Products[1]
)

func many(n int) string {
	var entries []string
	for i := range n {
		entries = append(entries, fmt.Sprintf("secret:p%d:v1.0.0:p%[1]d-v1.0.0:%s", i, one))
	}
	return strings.Join(entries, " ")
}

func TestParseSortsAndAllowsOneFileUnderTwoNames(t *testing.T) {
	got, err := plugins.Parse("secret:b:v1.0.0-rc.1+ent:shared:" + one + "\n auth:a::shared:" + one)
	want := []plugins.Plugin{
		{Type: "auth", Name: "a", Command: "shared", SHA256: one},
		{Type: "secret", Name: "b", Version: "v1.0.0-rc.1+ent", Command: "shared", SHA256: one},
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %+v, %v", got, err)
	}
	if none, err := plugins.Of(map[string]string{"api_port": "8200"}); none != nil || err != nil {
		t.Errorf("an earlier baseline has the plugins %v, %v", none, err)
	}
}

func TestParseRefusesMistakes(t *testing.T) {
	for value, want := range map[string]string{
		"secret:a:a:" + one:                            "is not TYPE:NAME",
		"secrets:a::a:" + one:                          "type:",
		"secret:::a:" + one:                            "name:",
		"secret:a..b::a:" + one:                        "name:",
		"secret:a:1.0:a:" + one:                        "version:",
		"secret:a:v1.0.0+builtin:a:" + one:             "reserved",
		"secret:a::../vault:" + one:                    "command:",
		"secret:a::a..b:" + one:                        "command:",
		"secret:a::a*:" + one:                          "command:",
		"secret:a::a,/bin/sh:" + one:                   "command:",
		"kms:awskms::other:" + one:                     "the seal's name",
		"secret:a::a:" + one[1:]:                       "sha256:",
		"auth:a::a:" + one + " auth:a::b:" + one:       "listed twice",
		"auth:aws::a:" + one + " secret:aws::a:" + two: "set command",
		many(plugins.Max + 1):                          "too many",
	} {
		if _, err := plugins.Parse(value); err == nil || !strings.Contains(hints.Render(err), want) {
			t.Errorf("%.80s: got %v, want %q", value, err, want)
		}
	}
}

func TestSandboxOpensOnlyForWhatIsBaked(t *testing.T) {
	const apart = "\n  deny ptrace (read, readby) peer="
	for name, c := range map[string]struct {
		product             server.Product
		parameters          map[string]string
		exec, rules, refuse string
	}{
		"nothing": {product: vault},
		"a plugin of Vault": {vault, map[string]string{plugins.Parameter: "auth:a::f:" + one + " secret:a::f:" + one},
			" /usr/libexec/vault", "\n  /usr/libexec/vault/ r,\n  /usr/libexec/vault/f mrix," + apart + "vault,", ""},
		"a dynamic plugin": {vault, map[string]string{plugins.Parameter: "auth:a::f:" + one, "server_linking": "dynamic"},
			" /usr/libexec/vault", "\n  /usr/libexec/vault/ r,\n  /usr/libexec/vault/f mrix," + apart + "vault,", ""},
		"a seal of OpenBao": {openbao, map[string]string{plugins.Parameter: "kms:pkcs11::pkcs11:" + one},
			"", "\n  /usr/libexec/openbao/ r,\n  /usr/libexec/openbao/pkcs11 mrix," + apart + "openbao,", ""},
		"a library": {vault, map[string]string{
			plugins.LibraryParameter: "/opt/h.so", plugins.FilesParameter: "/etc/h", plugins.DevicesParameter: "/dev/h",
		}, " /etc/h /opt/h.so", "\n  /dev/h rwk,\n  /etc/h{,/,/**} mr,\n  /opt/h.so{,/,/**} mr,", ""},
		"a seal of Vault": {product: vault, parameters: map[string]string{plugins.Parameter: "kms:a::a:" + one},
			refuse: "only OpenBao"},
		"files without a library": {product: vault, parameters: map[string]string{plugins.FilesParameter: "/etc/h"},
			refuse: "no effect without pkcs11_library"},
	} {
		got, err := plugins.Variables(c.product, c.parameters)
		if (err != nil) != (c.refuse != "") || err != nil && !strings.Contains(err.Error(), c.refuse) {
			t.Errorf("%s: got the error %v, want %q", name, err, c.refuse)
		}
		if got["plugins.exec"] != c.exec || got["plugins.rules"] != c.rules {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestPathsCannotChangeTheRulesAroundThem(t *testing.T) {
	for _, name := range []string{"", "/", "/usr", "lib/a", "/opt/../etc", "/opt/a/", "/opt/*", "/opt/a,", "/opt/%n", "/opt/a\nb"} {
		if plugins.CheckPath(name) == nil {
			t.Errorf("%q is accepted", name)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(many(2))
	f.Add("kms:pkcs11::pkcs11:" + one)
	f.Fuzz(func(t *testing.T, value string) {
		list, err := plugins.Parse(value)
		if err != nil {
			return
		}
		if again, err := plugins.Parse(plugins.Format(list)); err != nil || !slices.Equal(list, again) {
			t.Errorf("%+v became %+v, %v", list, again, err)
		}
	})
}

// BenchmarkParse reads 200 plugins, ten times as many as a large image contains.
func BenchmarkParse(b *testing.B) {
	value := many(200)
	for b.Loop() {
		if _, err := plugins.Parse(value); err != nil {
			b.Fatal(err)
		}
	}
}
