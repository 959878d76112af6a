package validate

import (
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

// Stricter returns the names of the parameters for which an image may refuse a node.hcl that the image before it has
// accepted. It finds none if one of the images is not described completely.
func Stricter(before, after map[string]string) (names []string) {
	bakedBefore, errBefore := render.BakedFrom(before)
	bakedAfter, errAfter := render.BakedFrom(after)
	if errBefore != nil || errAfter != nil {
		return nil
	}
	from := Image{Parameters: before}.node(nil, bakedBefore)
	to := Image{Parameters: after}.node(nil, bakedAfter)
	for _, rule := range rules {
		for _, p := range rule.parameters {
			if p.stricter(from, to) {
				names = append(names, p.name)
			}
		}
	}
	return names
}
