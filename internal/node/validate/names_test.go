package validate

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/hclfile"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// namesNotAdded lists the names in a schema, except for addedNames and what those blocks contain.
func namesNotAdded(prefix string, s hclfile.Schema) (names []string) {
	inner := slices.Concat(s.Blocks, s.Kinds.List)
	for _, key := range s.Keys {
		inner = append(inner, hclfile.Schema{Name: key.Name})
	}
	for _, s := range inner {
		name := prefix + s.Name
		if _, added := addedNames[name]; !added {
			names = append(names, name)
			names = append(names, namesNotAdded(name+".", s)...)
		}
	}
	return names
}

// The file lists what the nodes of feature.Oldest know.
func TestEveryNameIsKnownToTheOldestNodesOrListedAsAdded(t *testing.T) {
	known := strings.Fields(string(must.Get(os.ReadFile("testdata/oldest.txt"))))
	var names []string
	for _, server := range []string{"vault", "openbao"} {
		names = append(names, namesNotAdded("", node.Schema(node.Image{Server: server}))...)
	}
	for _, name := range slices.Concat(node.CredentialNames, node.SnapshotCredentialNames, node.BootstrapCredentialNames) {
		names = append(names, "credential:"+name)
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		if !slices.Contains(known, name) {
			t.Errorf("%s is new: make additions.go refuse it for the images of earlier releases", name)
		}
	}
}
