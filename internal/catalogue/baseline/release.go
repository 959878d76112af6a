package baseline

import (
	"slices"

	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
)

// CheckRelease refuses the baseline of a host that was hardened before [feature.Oldest]. A baseline states no level, but
// the node's firewall has had the set api_peers since then. packaging/preinstall applies the same rule.
func (b *Baseline) CheckRelease() error {
	var sets []string
	for _, c := range b.Controls {
		for _, r := range c.Resources {
			if firewall, ok := r.(*resource.Firewall); ok {
				sets = append(sets, firewall.Sets...)
			}
		}
	}
	if slices.Contains(sets, "cluster_peers") && !slices.Contains(sets, "api_peers") {
		return feature.Level(0).Check("this host's baseline")
	}
	return nil
}
