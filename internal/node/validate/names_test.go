package validate

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/feature"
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

func TestNodesRefuseWhatCameAfterTheirRelease(t *testing.T) {
	later := feature.Current + 1
	search := additionSearch{
		level:    feature.Current,
		names:    map[string]feature.Level{"snapshot.keep_for": later, "seal.transit": later, "api_addr": feature.Current},
		defaults: map[string]feature.Level{"retire.aws.group": later},
	}
	schema := node.Schema(node.Image{Server: "vault"})
	for content, want := range map[string]string{
		`api_addr = "https://a:8200"`:     "",
		`snapshot { keep_for = "9d" }`:    "the key snapshot.keep_for",
		`seal "transit" {}`:               "the seal block",
		`seal "awskms" {}`:                "",
		`retire "aws" { hook = "hook" }`:  "the default of retire.aws.group",
		`retire "aws" { group = "prod" }`: "",
	} {
		body, _, err := hclfile.Syntax("", []byte(content), schema)
		must.NoError(t, err)
		var got string
		for _, f := range search.unknownIn("", body, schema) {
			got += strings.TrimPrefix(f.Message, "the image was baked by a release that does not know ")
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", content, got, want)
		}
	}
}
