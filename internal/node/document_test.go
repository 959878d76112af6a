package node

import (
	"flag"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

var update = flag.Bool("update", false, "write the tables of docs/reference/node-config.md")

func TestManualTables(t *testing.T) {
	keys := docstest.Keys[Config]("node", wholeSchema())
	for _, key := range docstest.Keys[Config]("node", Schema(Image{Server: "vault"})) {
		same := func(other docstest.Item) bool { return other.Path == key.Path && other.Name == key.Name }
		if !slices.ContainsFunc(keys, same) {
			key.Help = "Vault only."
			keys = append(keys, key)
		}
	}
	for i, key := range keys {
		keys[i].Facts = []string{valueAndDefault(key.Facts[0], key.Facts[1])}
	}
	regions := docstest.Tables(t, "node-config", []string{"Key", "Value", "Meaning"}, keys)
	isRootToken := func(name string) bool { return name == CredentialBootstrapToken }
	ofSinks := slices.DeleteFunc(slices.Clone(BootstrapCredentialNames), isRootToken)
	regions["credentials"] = docstest.Header("Used by", "Credentials") +
		docstest.Row("The secrets of `snapshot` and `lock_store`", docstest.Quoted(SnapshotCredentialNames...)) +
		docstest.Row("The tokens of the sinks in `bootstrap`", docstest.Quoted(ofSinks...)) +
		docstest.Row("All other references", docstest.Quoted(CredentialNames...))
	regions.Check(t, "node-config", *update)
}

// valueAndDefault joins the two facts of a key into one cell. Most keys are texts without a default, and get an empty cell.
func valueAndDefault(value, usual string) string {
	if value == "text" {
		value = ""
	}
	if strings.HasPrefix(usual, "`") {
		usual = "default " + usual
	}
	return strings.Trim(value+"; "+usual, "; ")
}

func TestCompleteExamplesOfTheManualAreValid(t *testing.T) {
	text := docstest.WithKeys(string(must.Get(os.ReadFile("../../docs/reference/node-config.md"))))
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
