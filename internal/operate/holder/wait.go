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
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// maxAttempts is how often one start of a server gets the share. A server forgets all shares after a wrong one, and if
// that is this holder's, the others could never succeed.
const maxAttempts = 3

// Start is one start of a server, which one run of the gate precedes.
type Start struct {
	operator.Node
	gate time.Time
}

// StartOf returns the latest start of a node's server.
func StartOf(s operator.NodeStatus) Start {
	if s.Gate == nil {
		return Start{Node: s.Node}
	}
	return Start{s.Node, s.Gate.Time.UTC()}
}

// history is what has happened since one start.
type history struct {
	unsealed bool
	attempts int
	last     *Target // the last attempt that has succeeded
}

// waiter is one run of [Unsealer.Wait].
type waiter struct {
	*Unsealer
	starts map[Start]*history
	keys   []string          // of the machines in the plan, in case they could not be recorded
	said   map[string]string // the last sentence about each address
}

var (
	errSealedOnPurpose = hints.With(errors.New("the server was sealed without a restart, perhaps on purpose, so it gets no share"),
		"run the command again to unseal it")
	errNewMachine = hints.With(errors.New("you have not confirmed this machine, so it gets no share"),
		"run the command again to confirm it, or pass --new-nodes")
	errGivenUp = hints.With(fmt.Errorf("the server has got the share %d times without success", maxAttempts),
		"find out whose share is wrong, and run the command again")
)

// CheckStay returns why waiting would be in vain. It decrypts the share while its holder is still there to allow that.
func (u *Unsealer) CheckStay(targets []*Target) error {
	var refusal error
	for _, t := range targets {
		if t.Recipient != nil && t.Err == nil {
			return nil
		}
		if t.Err != nil && (isUnsealed(t.Status) || t.Status.Server.State == operator.ServerSealed) {
			refusal = fmt.Errorf("%s: %w", t.Node.Address, t.Err)
		}
	}
	if refusal != nil || u.hasPlainShare() {
		return refusal
	}
	all, _ := u.envelopes() // No server runs, so any of them may be required.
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
	w := waiter{u, map[Start]*history{}, nil, map[string]string{}}
	for _, t := range first {
		if t.Recipient != nil {
			w.keys = append(w.keys, t.Recipient.Key)
		}
	}
	w.note(first)
	last := first
	for range wait.Every(pace).Delayed().Attempts(ctx) {
		began := time.Now()
		members, err := u.members(ctx)
		rest := nodeclient.RestAfter(time.Since(began))
		var targets []*Target
		for _, m := range members {
			targets = append(targets, w.consider(ctx, m))
		}
		u.Give(ctx, targets)
		if err == nil && ctx.Err() == nil {
			w.note(targets)
			last = targets
		}
		_ = wait.Sleep(ctx, rest-pace) // The loop notices the end of the context.
	}
	return last
}

func (w *waiter) historyOf(s operator.NodeStatus) *history {
	if w.starts[StartOf(s)] == nil {
		w.starts[StartOf(s)] = &history{}
	}
	return w.starts[StartOf(s)]
}

func (w *waiter) consider(ctx context.Context, m member) *Target {
	if m.Err != nil || m.Result.Server.State != operator.ServerSealed {
		return w.target(ctx, m)
	}
	past := w.historyOf(m.Result)
	t := &Target{Node: m.Node, Status: m.Result}
	if past.last != nil && !past.unsealed {
		t.Shares = past.last.Shares
		t.Seal, t.Err = past.last.Recipient.recount(ctx)
		hasForgotten := t.Err == nil && t.Seal.Sealed && t.Seal.Nonce != past.last.Seal.Nonce
		if !hasForgotten {
			return t
		}
	}
	switch {
	case past.unsealed:
		t.Err = errSealedOnPurpose
	case past.attempts >= maxAttempts:
		t.Err = errGivenUp
	default:
		t = w.target(ctx, m)
	}
	unconfirmed := t.Recipient != nil && t.Recipient.First && !slices.Contains(w.keys, t.Recipient.Key)
	if unconfirmed && !w.NewNodes {
		t.Recipient = nil
		t.Err = errNewMachine
	}
	return t
}

// note records a round, and reports what has changed.
func (w *waiter) note(targets []*Target) {
	for _, t := range targets {
		past := w.historyOf(t.Status)
		if t.Recipient != nil && t.Status.Server.State == operator.ServerSealed {
			past.attempts++
		}
		if t.Due() {
			past.last = t
		}
		sentence := "unsealed"
		switch {
		case t.Err != nil:
			sentence = t.Err.Error()
		case t.Seal.Sealed:
			sentence = fmt.Sprintf("has %s, and needs %s", t.Shares, Missing(t.Seal.Tally, t.Shares.Roster))
		}
		if isUnsealed(t.Status) || t.Err == nil && !t.Seal.Sealed {
			past.unsealed = true
		}
		if w.said[t.Node.Address] != sentence {
			w.said[t.Node.Address] = sentence
			w.say("%s: %s", t.Node.Address, sentence)
		}
	}
}
