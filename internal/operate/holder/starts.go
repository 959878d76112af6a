package holder

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// maxAttempts is how often one start of a server gets the share. A server forgets all shares after a wrong one, and if
// that is this holder's, the others could never succeed.
const maxAttempts = 3

// start is one start of a server, which one run of the gate precedes.
type start struct {
	operator.Node
	gate time.Time
}

// startOf returns the latest start of a node's server.
func startOf(s operator.NodeStatus) start {
	if s.Gate == nil {
		return start{Node: s.Node}
	}
	return start{s.Node, s.Gate.Time.UTC()}
}

// history is what has happened since one start.
type history struct {
	unsealed bool
	sent     int     // how often the share was sent
	failures int     // including those before the share was sent
	accepted *Target // the last attempt after which the server needed further shares
}

// Starts decides whether a server that has started gets the share. Create it as Starts{}.
type Starts map[start]history

const liftHint = "to lift the seal, run imagebuild unseal without --wait: see imagebuild help deliberate-seal"

var (
	errHeld               = hints.With(errors.New("the server is held, because it was sealed on purpose, so it gets no share"), liftHint)
	errSealedWhileRunning = hints.With(errors.New("the server was sealed without a restart, perhaps on purpose, so it gets no share"),
		liftHint)
	errNewMachine = hints.With(errors.New("you have not confirmed this machine, so it gets no share"),
		"run the command again to confirm it, or run imagebuild unseal --new-nodes")
	errTooManyAttempts = hints.With(fmt.Errorf("the server has got the share %d times without success", maxAttempts),
		"find out whose share is wrong, and run the command again")
)

// Observe notes a server that is unsealed. If it is sealed later without a restart, it gets no share.
func (s Starts) Observe(status operator.NodeStatus) {
	if isUnsealed(status) {
		s.Record(&Target{Status: status})
	}
}

// Record notes the targets after [Unsealer.Give].
func (s Starts) Record(targets ...*Target) {
	for _, t := range targets {
		past := s[startOf(t.Status)]
		if t.Recipient != nil && t.Status.Server.State == operator.ServerSealed {
			past.sent++
		}
		if t.Err != nil {
			past.failures++
		}
		if t.Due() {
			past.accepted = t
		}
		hasOpened := t.Err == nil && !t.Seal.Sealed
		if isUnsealed(t.Status) || hasOpened {
			past.unsealed = true
		}
		s[startOf(t.Status)] = past
	}
}

// Owes reports whether a command should make another offer to a sealed server before it goes on.
func (s Starts) Owes(status operator.NodeStatus) bool {
	past := s[startOf(status)]
	return !past.unsealed && past.accepted == nil && past.failures < maxAttempts
}

// Offer is one round of [Unsealer.Wait], for a caller that has the status of all members. The machines in Only count as
// confirmed.
func (u *Unsealer) Offer(ctx context.Context, starts Starts, all []nodeclient.Outcome[operator.NodeStatus]) []*Target {
	isConfirmed := func(*Recipient) bool { return len(u.Only) > 0 }
	return u.offer(ctx, starts, u.selectMembers(ctx, all), isConfirmed)
}

func (u *Unsealer) offer(ctx context.Context, starts Starts, members []member, isConfirmed func(*Recipient) bool) []*Target {
	var targets []*Target
	for _, m := range members {
		t := u.consider(ctx, m, starts[startOf(m.Result)])
		isNew := t.Recipient != nil && t.Recipient.First
		if isNew && !isConfirmed(t.Recipient) {
			t.Recipient = nil
			t.Err = errNewMachine
		}
		targets = append(targets, t)
	}
	u.Give(ctx, targets)
	if ctx.Err() == nil {
		starts.Record(targets...)
	}
	return targets
}

func (u *Unsealer) consider(ctx context.Context, m member, past history) *Target {
	if m.Err != nil || m.Result.Server.State != operator.ServerSealed {
		return u.target(ctx, m)
	}
	t := &Target{Node: m.Node, Status: m.Result}
	if m.Result.IsSealedOnPurpose() && !u.LiftsHold {
		t.Err = errHeld
		return t
	}
	if past.unsealed {
		t.Err = errSealedWhileRunning
		return t
	}
	if past.accepted != nil {
		t.Shares = past.accepted.Shares
		t.Seal, t.Err = readSeal(ctx, past.accepted.Recipient.Node, messages.SealParameters{})
		hasForgotten := t.Err == nil && t.Seal.Sealed && t.Seal.Nonce != past.accepted.Seal.Nonce
		if !hasForgotten {
			return t
		}
	}
	if past.sent >= maxAttempts {
		t.Err = errTooManyAttempts
		return t
	}
	return u.target(ctx, m)
}
