package rack

import (
	"context"
	"slices"

	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/operate/removal"
)

// This file gathers what [quorum.State.SafeToDestroy] needs to know about a rack.

// keeps returns how many healthy members must remain without the machine. An inventory may also list machines that are
// erased or not delivered yet. Those do not count, unless that would leave a single copy of the data.
func (m *machine) keeps(e Erasure) int {
	if e.Keep > 0 {
		return e.Keep
	}
	inUse := 0
	for _, other := range m.siblings() {
		if other.node != nil || other.record.Stage != "" || other.listed() {
			inUse++
		}
	}
	least := min(len(m.siblings()), 2)
	return max(inUse, least)
}

// holdings returns what would be lost with the machine's disk, according to its observed state.
func (m *machine) holdings(ctx context.Context, e Erasure) (quorum.Holdings, error) {
	s := removal.Statuses{Status: m.node, RisksBackup: e.Abandon || e.RisksBackup}
	for _, other := range m.siblings() {
		s.Others = append(s.Others, other.node)
	}
	if m.node != nil && m.rack.Node != nil {
		n, err := m.rack.Node(m.Address)
		if err != nil {
			return quorum.Holdings{}, err
		}
		s.Node = n
	}
	h := s.Holdings(ctx, m.say)
	if e.RisksShares {
		h.ShareOwners = nil
	}
	return h, ctx.Err()
}

// freshHoldings asks the nodes again. The run's own observed state stays as it is.
func (m *machine) freshHoldings(ctx context.Context, e Erasure) (quorum.Holdings, error) {
	s, err := m.rack.newState()
	if err != nil {
		return quorum.Holdings{}, err
	}
	s.refresh(ctx)
	now := s.all[slices.Index(m.all, m)]
	return now.holdings(ctx, e)
}
