package cluster

import (
	"context"
	"time"

	"github.com/strongroom/strongroom/internal/vault"
)

// withdrawWait is for the autopilot of a new active node, which needs a while until it knows the health of the voters.
const withdrawWait = 20 * time.Second

// Withdraw stops this node's server, with stop, if the cluster can lose it and no other node is being retired. An active node steps down first. The
// node stays a member; no other departure counts on it until the active node hears from it again.
//
// A server that is no member is stopped without checks. A sealed member is stopped if the others have an active node without it: after a power cut
// all members are sealed, and a fault that they share must not stop them all.
func (j *Joiner) Withdraw(ctx context.Context, done func(string), stop func(context.Context) error) error {
	own, err := readState(ctx, j.server)
	removed, unconfirmed := j.isRemoved(ctx, own)
	switch {
	case err != nil:
		return failed("check the server's log", "the local server does not respond: %s", vault.Reason(err))
	case removed || !own.initialized:
		return stop(ctx)
	case unconfirmed != nil && !own.sealed:
		return unconfirmed
	case own.migration:
		return &Refusal{Kind: ByQuorum, Reason: "the seal is being changed, and the cluster needs every member for that",
			hint: "finish the change first (see imagebuild help change-seal)"}
	case own.sealed:
		candidates, _ := find(ctx, j.Identity, j.Resolver, j.Discover)
		if leader, _ := choose(ctx, j.Identity, candidates, expectation{via: j.routes()}); leader == nil {
			return &Refusal{Kind: ByQuorum, Reason: "the server is sealed, and no other member is active: the cluster may need this one for its quorum",
				hint: "unseal the members that pass verification first"}
		}
		return stop(ctx)
	}
	d := j.departure(done)
	return j.retryFor(ctx, withdrawWait, nil, func() error { return j.depart(ctx, d, stop) })
}
