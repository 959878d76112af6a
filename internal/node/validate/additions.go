package validate

import (
	"maps"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/node/hclfile"
)

// An image contains the hostcheck of the release that baked it, so its nodes refuse what node.hcl has gained since.
// These tables state the lowest level that accepts each addition. The kind of a block follows its name.
var (
	addedNames    = map[string]feature.Level{}
	addedDefaults = map[string]feature.Level{"bootstrap.threshold": feature.SafeForTeams}
)

// checkAdditions finds what the nodes of the image do not know in a file that node.Parse has accepted.
func (i Image) checkAdditions(content []byte, schema hclfile.Schema) []Finding {
	body, _, err := hclfile.Syntax("", content, schema)
	if err != nil {
		return findings(err)
	}
	s := additionSearch{level: i.Level, names: addedNames, defaults: maps.Clone(addedDefaults)}
	if slices.ContainsFunc(body.Blocks, func(b *hclsyntax.Block) bool { return b.Type == "group" }) {
		delete(s.defaults, "bootstrap.threshold") // A group has always had this default.
	}
	found := s.unknownIn("", body, schema)
	slices.SortStableFunc(found, func(a, b Finding) int { return a.Line - b.Line })
	return found
}

// additionSearch finds what the nodes of a level do not know.
type additionSearch struct {
	level    feature.Level
	names    map[string]feature.Level
	defaults map[string]feature.Level // those of addedDefaults that apply to the file
}

// unknownIn searches the body of a block. The prefix is the block's name and a dot.
func (s additionSearch) unknownIn(prefix string, body *hclsyntax.Body, schema hclfile.Schema) (found []Finding) {
	for _, key := range schema.Keys {
		name := prefix + key.Name
		switch written := body.Attributes[key.Name]; {
		case written != nil && !s.level.Has(s.names[name]):
			found = append(found, unknown(written.NameRange, "the key "+name, "remove it"))
		case written == nil && !s.level.Has(s.defaults[name]):
			found = append(found, unknown(body.SrcRange, "the default of "+name, "set the key"))
		}
	}
	for _, inner := range schema.Blocks {
		for _, written := range body.Blocks {
			if written.Type == inner.Name {
				found = append(found, s.unknownInBlock(prefix+inner.Name, written, inner)...)
			}
		}
	}
	return found
}

func (s additionSearch) unknownInBlock(name string, block *hclsyntax.Block, schema hclfile.Schema) []Finding {
	level := s.names[name]
	for _, kind := range schema.Kinds.List {
		if slices.Contains(block.Labels, kind.Name) {
			name += "." + kind.Name
			schema.Keys = slices.Concat(schema.Keys, kind.Keys)
			schema.Blocks = slices.Concat(schema.Blocks, kind.Blocks)
		}
	}
	if !s.level.Has(max(level, s.names[name])) {
		return []Finding{unknown(block.TypeRange, "the "+block.Type+" block", "remove it")}
	}
	return s.unknownIn(name+".", block.Body, schema)
}

func unknown(at hcl.Range, what, remedy string) Finding {
	return Finding{
		Line: at.Start.Line, Column: at.Start.Column,
		Message: "the image was baked by a release that does not know " + what,
		Hint:    remedy + ", or bake the image again with this release",
	}
}
