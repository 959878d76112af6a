package settings_test

import (
	"flag"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/settings"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
)

var update = flag.Bool("update", false, "write the tables of docs/reference/server-settings.md")

func TestManualTables(t *testing.T) {
	paths := strings.NewReplacer("${server.run}", "/run/SERVER", "${server.data}", "/var/lib/SERVER", "${server.account}", "SERVER")
	var passed, ours, unsafe manualTable
	for _, s := range settings.Table() {
		accepted := code(paths.Replace(s.Harmless))
		switch s.Class {
		case settings.Ours:
			ours.add(s, sentence(s.Instead), accepted)
		case settings.Unsafe:
			unsafe.add(s, sentence(s.Why), accepted)
		default:
			usual := code(s.Default)
			if parameter, ok := strings.CutPrefix(s.Default, "$"); ok {
				usual = "the parameter " + code(parameter)
			}
			values := strings.Replace(s.Type.Values, `a duration such as "90s", "12h" or "30d"`, "a duration", 1)
			passed.add(s, strings.TrimSuffix(values+"; "+bound(s), "; "), usual)
		}
	}
	docstest.Regions{
		"passed": passed.render("Settings", "Values", "Default"),
		"ours":   ours.render("Settings", "What to do", "Accepted value"),
		"unsafe": unsafe.render("Settings", "Reason", "Accepted value"),
	}.Check(t, "server-settings", *update)
}

// manualRow is what the settings in one row of a table have in common.
type manualRow struct{ block, server, second, third string }

// manualTable gives one row to the settings of a block that differ only in their names.
type manualTable struct {
	rows  []manualRow
	names map[manualRow][]string
}

func (m *manualTable) add(s settings.Setting, second, third string) {
	row := manualRow{server: s.Only, second: second, third: third}
	if block, _, ok := strings.Cut(s.Name, "."); ok {
		row.block = block
	}
	if m.names == nil {
		m.names = map[manualRow][]string{}
	}
	if m.names[row] == nil {
		m.rows = append(m.rows, row)
	}
	m.names[row] = append(m.names[row], s.Name)
}

func (m *manualTable) render(columns ...string) string {
	var text strings.Builder
	text.WriteString(docstest.Header(columns...))
	for _, row := range m.rows {
		server := map[string]string{"vault": " (Vault)", "openbao": " (OpenBao)"}[row.server]
		text.WriteString(docstest.Row(docstest.Quoted(m.names[row]...)+server, row.second, row.third))
	}
	return text.String()
}

func bound(s settings.Setting) string {
	switch {
	case s.AtMost != "":
		return "at most " + code(s.AtMost)
	case s.AtLeast != "":
		return "at least " + code(s.AtLeast)
	case s.Further:
		return "only on a further listener"
	case s.Class == settings.Bounded:
		return s.Type.Bound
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
