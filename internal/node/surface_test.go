package node

import (
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/node/hclfile"
)

// wholeSchema is that of OpenBao, which has every seal.
func wholeSchema() hclfile.Schema { return Schema(Image{Server: "openbao", ClusterPort: 8201}) }

// Later releases accept every node.hcl of this one: its keys with their types, and the labels.
func TestSurface(t *testing.T) {
	all := surface.Promises{}
	promiseBlock(all, "node.hcl", wholeSchema())
	// These were recorded before the schema stated how often they must appear. The number has not changed.
	all["node.hcl bootstrap provisioner"] = "block"
	for _, name := range []string{"bootstrap lock_store", "bootstrap share", "bootstrap share sink", "bootstrap provisioner sink", "snapshot sink"} {
		all["node.hcl "+name] = "blocks"
	}
	all["node.hcl seal"] = "block" // one block means what it did, and a disabled one may be added
	others := []string{CredentialConfig, CredentialToken, CredentialMeasurements}
	for _, name := range slices.Concat(CredentialNames, SnapshotCredentialNames, others) {
		all["credential "+name] = "credential"
	}
	surface.Keep(t, "node-config", all)
}

func promiseBlock(all surface.Promises, at string, s hclfile.Schema) {
	for _, k := range s.Keys {
		all[at+" "+k.Name] = requiredIf(k.Required) + typeOf(k)
	}
	for _, b := range s.Blocks {
		all[at+" "+b.Name] = requiredIf(b.Required) + map[bool]string{false: "block", true: "blocks"}[b.Repeated]
		promiseBlock(all, at+" "+b.Name, b)
	}
	for _, kind := range s.Kinds.List {
		below := at + " " + kind.Name
		all[below] = "label"
		switch {
		case s.Name == "issuer" && kind.Name == "vault": // recorded without its label, as it was the only one
			promiseBlock(all, at, kind)
		case s.Name == "issuer":
			kind.Keys = slices.Concat(kind.Keys, s.Keys)
			promiseBlock(all, below, kind)
		case strings.Contains(at, "bootstrap") && s.Name == "sink": // recorded both with and without the label
			promiseBlock(all, below, kind)
			for _, k := range kind.Keys {
				all[at+" "+k.Name] = typeOf(k)
			}
		default:
			for _, k := range kind.Keys {
				promiseOption(all, below+" "+k.Name, k)
			}
		}
	}
}

// promiseOption also promises the default and the allowed values.
func promiseOption(all surface.Promises, at string, k hclfile.Key) {
	meaning := typeOf(k)
	_, notReference := k.Format(k.Name, "file:/secret")
	if _, notText := k.Format(k.Name, "text"); notReference == nil && notText != nil {
		meaning = "reference"
	}
	if k.Default != "" {
		meaning += `, default "` + k.Default + `"`
	}
	all[at] = requiredIf(k.Required) + meaning
	for _, word := range k.OneOf {
		all[at+" "+word] = "value"
	}
}

func typeOf(k hclfile.Key) string {
	return map[hclfile.Type]string{
		hclfile.Text: "string", hclfile.Bool: "bool", hclfile.List: "list of strings", hclfile.Object: "map of strings",
	}[k.Type]
}

func requiredIf(required bool) string {
	if required {
		return surface.Required
	}
	return ""
}

func TestOldNodeConfig(t *testing.T) {
	c, err := Parse("node.hcl", surface.Data(t, "node.hcl"), Image{Server: "vault", ClusterPort: 8201})
	if err != nil {
		t.Fatal(err)
	}
	if c.ClusterName != "prod-eu1" || len(c.Join.Leaders) != 2 || c.Seal.Type != "transit" || len(c.Snapshot.Sinks) != 2 || len(c.Retire) != 1 || len(c.Firewall.APIClients) != 2 {
		t.Errorf("it is read as %+v", c)
	}
}
