package rack

import (
	"strings"
)

// sealedAdvice says what a sealed server waits for.
const sealedAdvice = "the server is sealed, and its key holders must unseal it: each runs imagebuild unseal --wait, " +
	"in a new cluster after imagebuild shares fetch"

// adviseHolders says what the key holders have to do, for a machine with a bootstrap block.
func (m *machine) adviseHolders() {
	var holders []string
	for _, share := range m.Config.Bootstrap.Shares {
		holders = append(holders, share.Name)
	}
	m.rack.Say("", "if the cluster is new, each key holder ("+strings.Join(holders, ", ")+") must now collect a share: "+
		"with imagebuild shares fetch, or from its sink")
	if m.Config.Seal.Type == "shamir" {
		m.rack.Say("", "after each restart of a node, the key holders run imagebuild unseal")
	}
}
