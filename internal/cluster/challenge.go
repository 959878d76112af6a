package cluster

import "context"

// With the seal shamir, a join ends only with the last key share. The server then answers a challenge, which the active node
// keeps in its memory. After a change of that node, the server refuses every share until it restarts, and joins again.

// hasLostChallenge reports whether the node that has challenged this server is no longer the active one.
func (j *Joiner) hasLostChallenge(ctx context.Context, own serverState) bool {
	if j.challenger == nil || j.Restart == nil {
		return false
	}
	then := j.challenger.state
	if now, err := readState(ctx, j.clientOf(j.challenger)); err == nil && now.isSameTerm(then) {
		return false
	}
	// A restart discards the shares so far, so a node that merely does not respond is no reason for one.
	candidates, _ := find(ctx, j.Identity, j.Resolver, j.Discover)
	leader, _ := choose(ctx, j.Identity, candidates, j.expected(own))
	return leader != nil && !leader.state.isSameTerm(then)
}

// isSameTerm compares the times only of active nodes, because a standby behind a load balancer states none.
func (s serverState) isSameTerm(other serverState) bool {
	areActive := s.active && other.active
	return s.leaderCluster == other.leaderCluster && (!areActive || s.activeTime == other.activeTime)
}

func (j *Joiner) restartForChallenge(ctx context.Context) error {
	j.Log.WarnContext(ctx, "restarting the server to join again, because the active node has changed before the last key share")
	if err := j.Restart(ctx); err != nil {
		return err
	}
	j.challenger = nil
	return nil
}
