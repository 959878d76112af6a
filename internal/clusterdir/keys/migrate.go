package keys

import (
	"slices"

	"github.com/strongroom/strongroom/internal/base/keyfile"
)

// addUnlistedAdmin lists an admin whom release 0.4.0 has removed. It listed no former admins, and replaced only the
// directory key. key is the present one.
func (g *grants) addUnlistedAdmin(key keyfile.Key) {
	hasPresentKey := func(f formerAdmin) bool { return f.Generation == key.Generation() }
	switch {
	case g.Replacing:
	case g.KeyExposed && !slices.ContainsFunc(g.Former, hasPresentKey):
		g.addFormer(formerAdmin{Generation: key.Generation()})
	case g.lagsBehind(key):
		g.addFormer(formerAdmin{Generation: key.History()[1].Generation()})
	}
}
