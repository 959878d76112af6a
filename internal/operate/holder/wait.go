package holder

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/readiness"
)

// CheckStay returns why waiting would be in vain. It decrypts the share while its holder is still there to allow that.
func (u *Unsealer) CheckStay(targets []*Target) error {
	var refusal error
	for _, t := range targets {
		if t.Recipient != nil && (t.Err == nil || errors.Is(t.Err, errHeld)) {
			return nil
		}
		if t.Err != nil && (isUnsealed(t.Status) || t.Status.Server.State == operator.ServerSealed) {
			refusal = fmt.Errorf("%s: %w", t.Node.Address, t.Err)
		}
	}
	if refusal != nil || u.hasPlainShare() {
		return refusal
	}
	all, _ := u.candidates(keyshares.Envelope.IsShare) // No server runs, so any of them may be required.
	shares, err := u.openAll(all)
	if err == nil && len(shares.List) == 0 {
		return u.whyNone(all, "", raftdata.Keys{})
	}
	return err
}

// Wait gives the share to each server that starts, until the context ends. first are the targets after [Unsealer.Give].
// It returns the last state that it has seen.
func (u *Unsealer) Wait(ctx context.Context, first []*Target, pace time.Duration) []*Target {
	u.Stays = false
	u.AcceptChanged = false // That was about the machines of the plan.
	// The machines of the plan are confirmed, even if their keys could not be saved.
	isConfirmed := func(r *Recipient) bool {
		isSame := func(t *Target) bool { return t.Recipient != nil && t.Recipient.Key == r.Key }
		return u.NewNodes || slices.ContainsFunc(first, isSame)
	}
	starts := Starts{}
	starts.Record(first...)
	said := map[string]string{}
	u.reportChanges(first, said)
	last := first
	var rest nodeclient.Rest
	for range wait.Every(pace).Delayed().Attempts(ctx) {
		began := time.Now()
		members, err := u.members(ctx)
		pause := rest.After(time.Since(began))
		targets := u.offer(ctx, starts, members, isConfirmed)
		if err == nil && ctx.Err() == nil {
			u.reportChanges(targets, said)
			last = targets
		}
		_ = wait.Sleep(ctx, pause-pace) // The loop notices the end of the context.
	}
	return last
}

// isStarting reports whether a node's server is down or has yet to join, as after each boot, and the node knows of no fault.
func isStarting(s operator.NodeStatus) bool {
	isEarly := s.Server.State == operator.ServerDown || s.Server.State == operator.ServerUninitialized
	return isEarly && !s.IsLocked() && !s.IsSealedOnPurpose() && len(readiness.Causes(&s)) == 0
}

// reportChanges updates said, which contains the last sentence about each address.
func (u *Unsealer) reportChanges(targets []*Target, said map[string]string) {
	for _, t := range targets {
		sentence := "unsealed"
		switch {
		case t.Err != nil && t.Status.NodeID == "" && !nodeclient.MayBeAlive(t.Err):
			sentence = "waiting: the node does not answer"
		case t.Err != nil && isStarting(t.Status):
			sentence = "waiting: the server is not ready for a share"
		case t.Err != nil:
			sentence = hints.Render(t.Err)
		case t.Seal.Sealed:
			sentence = fmt.Sprintf("has %s, and needs %s", t.Shares, Missing(t.Seal.Tally, t.Shares.Roster))
		}
		if said[t.Node.Address] != sentence {
			said[t.Node.Address] = sentence
			u.say("%s: %s", t.Node.Address, sentence)
		}
	}
}
