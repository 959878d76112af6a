package adopt

import (
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

func FuzzParseTemplate(f *testing.F) {
	plugin := fmt.Sprintf(pluginText, `"acme"`, `"secret"`, "", "acme", `"acme"`, `"00"`)
	written := fmt.Appendf(nil, templateText, "default = \"2.5.5\"\n", "openbao", `"openbao/vm"`, "api_port = \"443\"\n", plugin)
	r := must.Get(parseTemplate("move", written))
	if r.Version != "2.5.5" || r.Parameters["api_port"] != "443" || r.Plugins[0].Source != "move/plugins/acme" || len(r.Further) > 0 {
		f.Errorf("the template is read back as %+v", r)
	}
	f.Add(written)
	f.Fuzz(func(t *testing.T, source []byte) {
		if r, err := parseTemplate("move", source); err == nil && r.Server == "" {
			t.Error("a template without a server is accepted")
		}
	})
}

func TestDeeplyNestedTemplateIsRefused(t *testing.T) {
	_, err := parseTemplate("move", []byte("a = "+strings.Repeat("[", 100)))
	if err == nil || !strings.Contains(err.Error(), "nested more than") {
		t.Errorf("got %v", err)
	}
}
