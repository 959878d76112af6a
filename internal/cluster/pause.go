package cluster

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/vault"
)

// Pause is how a server is stopped that will return.
type Pause struct {
	Does    string        // for the message that others get: "restarting"
	Wait    time.Duration // until the cluster can lose this node
	Members []string      // as for [Joiner.ActiveNode]
	// Witnessed says that an admin's client has seen a quorum of the other voters serve. If the cluster does not let this
	// node log in, the node may then stop without the lock, because a restart may be the remedy for that.
	Witnessed bool
	// Enough reports whether the members at these cluster addresses are a quorum without this node; nil: it is unknown.
	Enough func(serving []string) bool
	// Done receives each completed step, and Waiting the reason of a wait when it changes.
	Done    func(string)
	Waiting func(error)
}

// electionPaces is how many paces an election may take: fifteen seconds on a node.
const electionPaces = 75

// Pause calls stop when the cluster can lose this node, by the rule and under the lock of a retirement. A server that
// the cluster does not count on is stopped without them. When the server is back, resume releases the lock, which
// otherwise expires.
func (j *Joiner) Pause(ctx context.Context, how Pause, stop func(context.Context) error) (resume func(), err error) {
	resume = func() {}
	asking, why := j.counted(ctx, how.Members)
	if asking == nil {
		how.Done("the quorum does not depend on this node: " + why)
		return resume, stop(ctx)
	}
	if refused := asking.mayAsk(ctx); refused != nil {
		if err := j.spareWithoutLock(ctx, how, refused); err != nil {
			return resume, err
		}
		how.Done("this node cannot log in to take the lock, but has just seen a quorum of the other voters serve")
		return resume, stop(ctx)
	}
	d := asking.departure(how.Done)
	d.Does, d.StepDown = how.Does, func(ctx context.Context) error { return j.stepDownOnce(ctx, how.Done) }
	var stopErr error
	err = j.retryFor(ctx, how.Wait, how.Waiting, func() error {
		return asking.depart(ctx, d, func(ctx context.Context) error {
			stopErr = stop(ctx)
			return nil
		})
	})
	return func() { d.Release(ctx) }, errors.Join(err, stopErr)
}

// spareWithoutLock returns nil if the cluster can lose this node, which cannot log in. What the client has seen may be
// minutes old, so the node looks at the others itself.
func (j *Joiner) spareWithoutLock(ctx context.Context, how Pause, refused error) error {
	mayBeRemedy := how.Witnessed || !j.LocalState(ctx).Condition.Serves()
	if !mayBeRemedy || how.Enough == nil {
		return failed("as an admin, select all members, so that the client can check the quorum instead",
			"cannot check the quorum: %w", refused)
	}
	if !how.Enough(j.serving(ctx, how.Members)) {
		return failed("imagebuild node status shows the other members",
			"this node cannot log in to take the lock, and too few of the other voters tell it that they serve")
	}
	return nil
}

// counted returns a joiner that reaches the active node, or nil and the reason why the cluster does not count on this
// node.
func (j *Joiner) counted(ctx context.Context, members []string) (asking *Joiner, why string) {
	end := time.Now().Add(electionPaces * j.Limits.Pace)
	for range wait.Every(5 * j.Limits.Pace).Jittered().Attempts(ctx) {
		own := j.LocalState(ctx).Condition
		switch {
		case own.Serves():
			return j, ""
		case own != Down && own != Leaderless && own != Removed:
			return nil, "its server is " + own.InWords()
		}
		// A server that does not respond to requests, or only seems removed, may still vote.
		if actives := j.actives(ctx, members); len(actives) > 0 {
			asking = j.through(actives[0])
			s, err := asking.members(ctx)
			m, _ := s.Find(j.Identity.NodeID)
			mayVote := own == Down && err != nil
			if m.Healthy || mayVote {
				return asking, ""
			}
			return nil, "it has no connection to the active node"
		}
		if own == Down || time.Now().After(end) {
			return nil, "it finds no active node"
		}
	}
	return j, "" // The context has ended, so the next request fails.
}

// members logs in, and reads the state of the cluster.
func (j *Joiner) members(ctx context.Context) (quorum.State, error) {
	if err := j.token(ctx); err != nil {
		return quorum.State{}, err
	}
	s, err := quorum.GetState(ctx, activeNode{j})
	return s, j.explain(err)
}

// mayAsk returns an error if this node has no token that lets it list the members. It outlasts an election.
func (j *Joiner) mayAsk(ctx context.Context) error {
	if err := j.Session.Keep(ctx, j.server); err != nil && !j.Session.HasToken() {
		return err
	}
	if _, err := quorum.GetState(ctx, activeNode{j}); vault.StatusCode(err) == http.StatusForbidden {
		return err
	}
	return nil
}
