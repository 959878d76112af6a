package cluster

import (
	"context"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/vault"
)

// serverState is what a server reports without a token.
type serverState struct {
	initialized, sealed    bool
	reportsRemoved         bool          // from its cluster, which may be outdated
	removed                bool          // as far as can be told without the Raft configuration
	seal                   string        // "shamir", "transit", …
	migration              bool          // a change of the seal has begun, and the active node has not completed it
	version                string        // empty: redacted
	clusterName, clusterID string        // empty: sealed or redacted
	clock                  time.Duration // ahead of this node's
	clockKnown             bool
	active                 bool   // it is the active node
	activeTime             string // since when; empty: it is not active
	leader                 string // URL of the active node's API
	leaderCluster          string // URL of the active node's cluster port
	healthy                bool   // it is connected to the active node, as far as it reports that
	reportsConnection      bool   // OpenBao does not: see [Joiner.contact]
}

// followsAnother reports whether a node other than this one is active. The address of the API does not tell: that of a load balancer
// can be the same for all nodes.
func (s serverState) followsAnother(own node.Identity) bool {
	return !s.active && s.leaderCluster != "" && strings.TrimSuffix(s.leaderCluster, "/") != strings.TrimSuffix(own.ClusterAddr, "/")
}

// refusesShares reports whether the server needs key shares to start, and takes none because it has seemed removed once.
func (s serverState) refusesShares() bool {
	return s.reportsRemoved && (s.seal == "shamir" || s.migration)
}

// readState reads the state of a server. The clock's difference is accurate to a second and the duration of the request.
func readState(ctx context.Context, c *vault.Client) (serverState, error) {
	return readStateWithin(ctx, c, queryTimeout)
}

func readStateWithin(ctx context.Context, c *vault.Client, limit time.Duration) (serverState, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	before := time.Now()
	h, err := c.Health(ctx)
	if err != nil {
		return serverState{}, err
	}
	middle := before.Add(time.Since(before) / 2)
	seal, err := c.SealStatus(ctx)
	if err != nil {
		return serverState{}, err
	}
	s := serverState{
		initialized: h.Initialized, sealed: h.Sealed, reportsRemoved: h.RemovedFromCluster || seal.RemovedFromCluster,
		seal: seal.Type, migration: seal.Migration, version: h.Version, clusterName: h.ClusterName, clusterID: h.ClusterID,
		healthy: h.HAConnectionHealthy == nil || *h.HAConnectionHealthy, reportsConnection: h.HAConnectionHealthy != nil,
	}
	if h.ServerTimeUTC > 0 {
		s.clockKnown = true
		s.clock = time.Unix(h.ServerTimeUTC, 0).Add(time.Second / 2).Sub(middle)
	}
	if !s.initialized || s.sealed {
		s.removed = s.reportsRemoved
		return s, nil
	}
	l, err := c.Leader(ctx)
	if err != nil {
		return serverState{}, err
	}
	s.removed = s.reportsRemoved && vault.Removed(false, l.IsSelf, h.HAConnectionHealthy)
	s.activeTime = l.ActiveTime
	s.active, s.leader, s.leaderCluster = l.IsSelf, strings.TrimSuffix(l.Address, "/"), l.ClusterAddress
	return s, nil
}
