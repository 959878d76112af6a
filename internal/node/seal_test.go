package node_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
)

func TestSecondSealMustBeDisabled(t *testing.T) {
	transit := func(key, more string) string {
		return "seal \"transit\" {\n address = \"https://10.3.0.1:8200\"\n key_name = \"" + key + "\"\n" +
			" token = \"credential:strongroom.seal2.token\"\n" + more + "\n}\n"
	}
	old := transit("old", "disabled = true")
	for name, c := range map[string]struct{ src, seals, mistake string }{
		"to another key":       {old + transit("new", ""), "transit new, transit old", ""},
		"the new block first":  {transit("new", "disabled = false") + transit("old", `disabled = "true"`), "transit new, transit old", ""},
		"to shamir":            {old, "shamir , transit old", ""},
		"to shamir, written":   {old + `seal "shamir" {}`, "shamir , transit old", ""},
		"two enabled seals":    {transit("a", "") + transit("b", ""), "", "node.hcl:14: duplicate seal block"},
		"two disabled seals":   {old + old, "", "node.hcl:14: duplicate disabled seal block"},
		"shamir is disabled":   {`seal "shamir" { disabled = true }`, "", "this block must be empty"},
		"old seal is cut off":  {strings.Replace(old, "10.3.0.1", "10.4.0.1", 1) + transit("new", ""), "", "node.hcl:9: 10.4.0.1 is not in"},
		"new seal is cut off":  {old + strings.Replace(transit("new", ""), "10.3.0.1", "10.4.0.1", 1), "", "node.hcl:15: 10.4.0.1 is not in"},
		"after an unknown one": {"seal \"tpm\" {}\n" + old, "", "tpm"},
	} {
		config, err := node.Parse("node.hcl", []byte(top+c.src), node.Image{Server: "vault", ClusterPort: 8201})
		if err != nil {
			if c.mistake == "" || !strings.Contains(hints.Render(err), c.mistake) {
				t.Errorf("%s: got %v, want %q", name, err, c.mistake)
			}
			continue
		}
		var seals []string
		for _, s := range config.Seal.All() {
			seals = append(seals, s.Type+" "+s.Options["key_name"])
		}
		if got := strings.Join(seals, ", "); got != c.seals {
			t.Errorf("%s: got %q, want %q", name, got, c.seals+c.mistake)
		}
	}
}
