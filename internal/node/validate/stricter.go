package validate

import (
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/node/render"
)

// parameter is a parameter of the bake that a rule reads.
type parameter struct {
	name string
	// stricter reports whether the rule can refuse, after a change of the image, a node.hcl that it has accepted before.
	stricter func(before, after Node) bool
}

var (
	logShipping = parameter{"log_shipping", func(before, after Node) bool {
		return before.Baked.LogShipping && !after.Baked.LogShipping
	}}
	logPort = parameter{"log_port", func(before, after Node) bool {
		bothShip := before.Baked.LogShipping && after.Baked.LogShipping
		return bothShip && before.Baked.LogPort != after.Baked.LogPort
	}}
	dataEncryption = parameter{"data_encryption", func(before, after Node) bool {
		return !before.Encrypts && after.Encrypts
	}}
	metadataEgress = parameter{"metadata_egress", func(before, after Node) bool {
		return len(before.Baked.MetadataEgress) > 0 && len(after.Baked.MetadataEgress) == 0
	}}
)

// Change says why an image may refuse a node.hcl that another image has accepted.
type Change struct {
	Stricter       []string // names of parameters
	EarlierRelease bool     // the image was baked by a release that knows less of node.hcl
}

// Compare compares the parameters of two images. It finds no change if one of them is not described completely.
func Compare(before, after map[string]string) Change {
	bakedBefore, errBefore := render.BakedFrom(before)
	bakedAfter, errAfter := render.BakedFrom(after)
	if errBefore != nil || errAfter != nil {
		return Change{}
	}
	from := Image{Parameters: before}.node(nil, bakedBefore)
	to := Image{Parameters: after}.node(nil, bakedAfter)
	var change Change
	for _, rule := range rules {
		for _, p := range rule.parameters {
			if p.stricter(from, to) {
				change.Stricter = append(change.Stricter, p.name)
			}
		}
	}
	change.EarlierRelease = feature.OfBaseline(after) < feature.OfBaseline(before)
	return change
}
