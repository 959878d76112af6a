package feature

import (
	"strings"
	"testing"
)

func TestParametersDecideOnlyIfNoLevelIsStated(t *testing.T) {
	for _, c := range []struct {
		stated     Level
		parameters string
		want       Level
	}{
		{0, "", Base},
		{0, "server_linking", Issuers},
		{0, "server_linking alias_series", Issuers}, // a site's own parameter
		{0, "server_linking extra_server_settings", ServerBlock},
		{0, "server_linking extra_server_settings alias_series", KeyHolders},
		{Current, "", Current},
		{Current + 1, "server_linking", Current + 1},
	} {
		parameters := map[string]string{}
		for name := range strings.FieldsSeq(c.parameters) {
			parameters[name] = ""
		}
		if got := OfImage(c.stated, parameters); got != c.want {
			t.Errorf("level %d with %q: got %d, want %d", c.stated, c.parameters, got, c.want)
		}
	}
}
