package configure

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/settings"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/hclfile"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// referenceKeys finds the keys that are references by how they refuse another text.
func referenceKeys(s hclfile.Schema, prefix string) (keys []string) {
	for _, k := range s.Keys {
		if k.Format == nil {
			continue
		}
		if _, err := k.Format(k.Name, "x"); err != nil && strings.Contains(hints.Render(err), "is not a reference") {
			keys = append(keys, prefix+k.Name)
		}
	}
	for _, block := range s.Blocks {
		keys = append(keys, referenceKeys(block, prefix+block.Name+".")...)
	}
	for _, kind := range s.Kinds.List {
		label := ""
		if s.Name == "issuer" { // Each kind is a field of its own.
			label = kind.Name + "."
		}
		keys = append(keys, referenceKeys(kind, prefix+label)...)
	}
	return keys
}

func TestEveryReferenceIsListedOrExempt(t *testing.T) {
	var keys []string
	for _, server := range []string{"vault", "openbao"} {
		keys = append(keys, referenceKeys(node.Schema(node.Image{Server: server}), "")...)
	}
	for _, s := range settings.Table() {
		if s.Type.Reference {
			keys = append(keys, "server."+s.Name)
		}
	}
	decided := slices.AppendSeq(slices.Clone(undatedKeys), maps.Keys(datedKeys))
	for _, key := range keys {
		if !slices.Contains(decided, key) {
			t.Errorf("%s is a reference: add it to datedKeys, or with a reason to undatedKeys", key)
		}
	}
	for _, key := range decided {
		if !slices.Contains(keys, key) {
			t.Errorf("%s is no reference of node.hcl", key)
		}
	}
	manual := string(must.Get(os.ReadFile("../../../docs/reference/metrics.md")))
	for key := range datedKeys {
		if !strings.Contains(manual, "`"+key+"`") {
			t.Errorf("docs/reference/metrics.md does not name %s", key)
		}
	}
}
