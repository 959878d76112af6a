package node

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/node/hclfile"
)

// namesIn returns every key and label of a schema.
func namesIn(s hclfile.Schema) []string {
	var all []string
	for _, k := range s.Keys {
		all = append(all, k.Name)
	}
	for _, kind := range s.Kinds.List {
		all = append(all, kind.Name)
	}
	for _, inner := range slices.Concat(s.Blocks, s.Kinds.List) {
		all = append(all, namesIn(inner)...)
	}
	return all
}

// The manual names every key, label and credential, and its complete examples are valid.
func TestManualCoversTheSchema(t *testing.T) {
	content, err := os.ReadFile("../../docs/reference/node-config.md")
	if err != nil {
		t.Fatal(err)
	}
	text := string(content)
	for _, name := range slices.Concat(namesIn(wholeSchema()), CredentialNames, SnapshotCredentialNames) {
		if !strings.Contains(text, "`"+name+"`") && !strings.Contains(text, `"`+name+`"`) {
			t.Errorf("docs/reference/node-config.md does not name `%s`", name)
		}
	}
	examples := strings.Split(text, "```hcl\ncluster {")[1:]
	if len(examples) == 0 {
		t.Fatal("there is no example")
	}
	for _, example := range examples {
		example, _, _ = strings.Cut(example, "```")
		if _, err := Parse("example", []byte("cluster {"+example), Image{Server: "vault", ClusterPort: 8201}); err != nil {
			t.Error(err)
		}
	}
}
