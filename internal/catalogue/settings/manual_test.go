package settings_test

import (
	"cmp"
	"flag"
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/settings"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
)

var update = flag.Bool("update", false, "write the tables of docs/reference/server-settings.md")

func TestManualTables(t *testing.T) {
	docstest.Regions{"settings": reference()}.Check(t, "server-settings", *update)
}

func reference() string {
	var passed, ours, unsafe strings.Builder
	for _, s := range settings.Table() {
		name := "`" + s.Name + "`" + map[string]string{"vault": " (Vault)", "openbao": " (OpenBao)"}[s.Only]
		accepted := code(strings.NewReplacer("${server.run}", "/run/SERVER", "${server.data}", "/var/lib/SERVER",
			"${server.account}", "SERVER").Replace(s.Harmless))
		switch s.Class {
		case settings.Ours:
			fmt.Fprintf(&ours, "| %s | %s | %s |\n", name, sentence(s.Instead), accepted)
		case settings.Unsafe:
			fmt.Fprintf(&unsafe, "| %s | %s | %s | %s |\n", name, sentence(s.Why), sentence(s.Instead), accepted)
		default:
			usual := code(s.Default)
			if parameter, ok := strings.CutPrefix(s.Default, "$"); ok {
				usual = "the parameter " + code(parameter)
			}
			fmt.Fprintf(&passed, "| %s | %s | %s | %s |\n", name, s.Type.Values, usual, bound(s))
		}
	}
	return "\n### Free and bounded\n\nWhere no default is given, the server's own applies.\n\n" +
		"| Setting | Values | Default on a node | Bound |\n|---|---|---|---|\n" + passed.String() +
		"\n### Ours\n\nSERVER stands for `vault` or `openbao`.\n\n" +
		"| Setting | What to do | Accepted value |\n|---|---|---|\n" + ours.String() +
		"\n### Unsafe\n\n| Setting | Reason | What to do | Accepted value |\n|---|---|---|---|\n" + unsafe.String()
}

func bound(s settings.Setting) string {
	switch {
	case s.AtMost != "":
		return "at most the parameter " + code(s.AtMost)
	case s.AtLeast != "":
		return "at least the parameter " + code(s.AtLeast)
	case s.Further:
		return "only on a further listener"
	case s.Class == settings.Bounded:
		return cmp.Or(s.Type.Bound, "these values")
	}
	return ""
}

func code(text string) string {
	if text == "" {
		return ""
	}
	return "`" + text + "`"
}

func sentence(text string) string { return strings.ToUpper(text[:1]) + text[1:] + "." }
