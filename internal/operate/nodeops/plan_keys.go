package nodeops

import (
	"slices"

	"github.com/strongroom/strongroom/internal/cluster/keyshares"
)

const revivesShares = "The recovery makes these earlier shares valid again, also those of former holders, and later shares will not " +
	"work. Make sure that enough of the earlier shares still exist, and rekey afterwards."

// warnOfMissedRekey says which key shares a cluster will require that goes on with the data of one node.
func (p *Plan) warnOfMissedRekey(kept Member, answered []Member) {
	keys := kept.Result.Keys
	if keys.Digest == "" { // The node has not said which shares its data requires.
		return
	}
	address, required := kept.Node.Address, keyshares.Origin(keys.Rekey)
	later, isKnown := first(answered, func(m Member) bool {
		return m.Result.Keys.Rekey != "" && m.Result.Keys.Rekey != keys.Rekey && surplusOf(m, kept).any()
	})
	share := slices.IndexFunc(p.Shares, func(e keyshares.Envelope) bool {
		return e.IsShare() && e.Cluster == kept.Result.Cluster && e.IsLaterThan(keys)
	})
	switch {
	case isKnown:
		p.warn("%s has missed a rekey. It requires the key shares of %s, and %s requires those of %s. %s",
			address, required, later.Node.Address, keyshares.Origin(later.Result.Keys.Rekey), revivesShares)
	case share >= 0:
		p.warn("%s has missed a rekey, unless that rekey was never finished. It requires the key shares of %s, and you have a share of %s. %s",
			address, required, keyshares.Origin(p.Shares[share].Ceremony), revivesShares)
	case len(p.Missing) > 0:
		p.warn("The cluster will require the key shares of %s. A later rekey that only the missing members have stored is undone.", required)
	}
}
