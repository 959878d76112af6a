package quorum

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"
)

// LockPath is the key of the lock that every removal takes.
const LockPath = "strongroom/data/retire"

// DefaultExpiry is the time after which a lock that its holder does not renew is free again. Nodes and rollouts must agree on it.
const DefaultExpiry = 20 * time.Second

const (
	// rollCallTimeout is twice the time after which autopilot itself reports a silent member.
	rollCallTimeout = 20 * time.Second
	// rollCallLife is how long a roll call counts. It is the interval of autopilot's records.
	rollCallLife = 2 * time.Second
	// releaseTimeout bounds the release of the lock, which is also done after an interruption.
	releaseTimeout = 5 * time.Second
)

// lock is the value at [LockPath]. It is free if it has no holder, if its holder is no longer a member, or if it has expired.
type lock struct {
	// Holder is the member that leaves, also if a rollout has taken the lock, because any other holder would leave it free.
	Holder string `json:"holder"`
	By     string `json:"by,omitempty"`
	Does   string `json:"does,omitempty"`
	// Start identifies the start of the holder's server, if its own node has taken the lock.
	Start string `json:"start,omitempty"`
	// Drain is a random id while the holder has to fail its health check.
	Drain string `json:"drain,omitempty"`
}

// Removal takes one voter away from a cluster. Keep it between attempts, because it measures for how long another holder has not renewed the lock.
type Removal struct {
	API      API
	Member   string // id of the member that leaves
	By       string // who acts for it; empty: its own node
	Does     string // "restarting", for a member that will return; empty: it leaves
	Tolerate bool   // as in [State.SafeToRemove]
	Keep     int    // as in [State.SafeToDestroy]
	// Start returns a text that differs after each start of the member's server; nil or empty: it is unknown.
	Start func(context.Context) string
	// Inspect is called under the lock, and asks the member's node what its disk holds; nil: the disk is not destroyed.
	Inspect func(context.Context) (Holdings, error)
	// StepDown is called under the lock if the member is the active node, and returns when another node is active.
	StepDown func(context.Context) error
	// Require is a further condition for each state of the cluster; nil: none.
	Require func(State) error
	// Unlocked leaves out the lock, for a rollout whose token cannot take it.
	Unlocked bool
	// KeepsServing leaves out the drain, for a member that only steps down.
	KeepsServing bool
	Expiry       time.Duration // of the lock
	Pace         time.Duration // between two looks at the cluster
	Log          *slog.Logger
	Warn         func(string) // tells a person that the member is not drained; nil: Log does

	key   Key[lock]
	drain drain
	// steppedDown is the last member that was asked to step down.
	steppedDown string
}

// Run makes one attempt: it takes the lock, waits for fresh evidence that the cluster can lose the member, drains it, and calls act, which
// removes or stops it. The context of act ends with the lock.
// An error of Run's own is an [UnsafeError], a [LossError], a [LockedError] or a [RequestError].
func (r *Removal) Run(ctx context.Context, act func(context.Context) error) error {
	s, err := GetState(ctx, r.API)
	if err != nil {
		return err
	}
	if err := r.allows(s); err != nil {
		return err
	}
	if err := r.take(ctx); err != nil {
		return err
	}
	err = r.check(ctx)
	if err == nil {
		err = r.awaitDrain(ctx)
	}
	if err == nil {
		// This write fails if the lock has expired meanwhile and somebody else has taken it.
		err = r.renew(ctx)
	}
	if err != nil {
		if !errors.As(err, new(LockedError)) {
			r.Release(ctx)
		}
		return err
	}
	// From here on the member may be gone even if act fails, so the lock is not released. It ends with the membership, or it expires.
	limited, cancel := context.WithDeadline(ctx, r.renewed().Add(r.Expiry))
	defer cancel()
	return act(limited)
}

// check returns nil if fresh evidence shows that the cluster can lose the member, which is then not the active node.
func (r *Removal) check(ctx context.Context) error {
	if err := r.awaitHeartbeats(ctx); err != nil {
		return err
	}
	return r.checkHoldings(ctx)
}

// checkHoldings follows the step-down, because the active node may make key shares and backups until then.
func (r *Removal) checkHoldings(ctx context.Context) error {
	if r.Inspect == nil {
		return nil
	}
	called := time.Now()
	holdings, err := r.Inspect(ctx)
	if err != nil {
		return err
	}
	if time.Since(called) > rollCallLife { // An unreachable node has held the inspection up.
		if err := r.awaitHeartbeats(ctx); err != nil {
			return err
		}
	}
	s, err := GetState(ctx, r.API)
	if err != nil {
		return err
	}
	return r.allowsWith(s, holdings)
}

// afterStepDown counts the member as healthy if it was asked to step down. The new active node says so only after a heartbeat,
// which OpenBao 2.5 cannot send to 2.6.
func (r *Removal) afterStepDown(s State) State {
	if r.steppedDown != r.Member {
		return s
	}
	return s.withHealthy(r.Member)
}

func (r *Removal) allows(s State) error { return r.allowsWith(s, Holdings{}) }

func (r *Removal) allowsWith(s State, holdings Holdings) error {
	if r.Require != nil {
		if err := r.Require(s); err != nil {
			return err
		}
	}
	s = r.afterStepDown(s)
	m, _ := s.Find(r.Member)
	staysListed := r.Does != ""
	mayBePromoted := !m.Voter && m.Healthy && !m.Spare()
	if staysListed && mayBePromoted {
		// Autopilot goes on calling a stopped server healthy for some seconds, and may make it a voter meanwhile.
		return s.canMissOneMoreVoter(r.Member)
	}
	if !staysListed {
		if err := s.SafeToDestroy(r.Member, r.Keep, holdings); err != nil {
			return err
		}
	}
	return s.SafeToRemove(r.Member, r.Tolerate)
}

// awaitHeartbeats returns nil when every remaining voter has either been heard from or is known to be down, those that were heard from are enough, and
// the member is not the active node. It steps down only then, because an election with a dead voter interrupts the clients for longer.
func (r *Removal) awaitHeartbeats(ctx context.Context) error {
	var (
		call   rollCall
		active bool
	)
	err := r.await(ctx, func(s State, asked time.Time, late bool) (bool, error) {
		if err := r.allows(s); err != nil {
			return true, err
		}
		call.observe(s, asked)
		active = s.leader().ID == r.Member
		present, silent := call.present(r.Member)
		if len(silent) == 0 || late && r.allows(present) == nil {
			return true, nil
		}
		return false, UnsafeError("the cluster cannot lose " + r.Member + " yet: the active node has not heard from " + strings.Join(silent, ", "))
	})
	if err != nil || !active {
		return err
	}
	r.steppedDown = r.Member
	if err := r.StepDown(ctx); err != nil {
		return err
	}
	// A new active node reports a member as healthy only after a heartbeat in its own term, which takes some seconds.
	return r.await(ctx, func(s State, _ time.Time, _ bool) (bool, error) {
		if s.leader().ID == r.Member {
			return true, UnsafeError(r.Member + " has stepped down, and is the active node again")
		}
		err := r.allows(s)
		return err == nil, err
	})
}

// await looks at the cluster and renews the lock until look is done, and returns its last error. The look after the timeout is the late one.
func (r *Removal) await(ctx context.Context, look func(s State, asked time.Time, late bool) (done bool, err error)) error {
	end := time.Now().Add(rollCallTimeout)
	var last error
	for range wait.Every(r.Pace).Attempts(ctx) {
		if time.Since(r.renewed()) > r.Expiry/4 {
			if err := r.renew(ctx); err != nil {
				return err
			}
			r.extendDrain(ctx)
		}
		asked := time.Now()
		s, err := GetState(ctx, r.API)
		if err != nil {
			return err
		}
		late := asked.After(end)
		done, err := look(s, asked, late)
		if done || late {
			return err
		}
		last = err
	}
	return last
}

// take takes the lock if it is free.
func (r *Removal) take(ctx context.Context) error {
	if r.Unlocked {
		return nil
	}
	r.drain = drain{}
	if err := r.read(ctx); err != nil {
		return err
	}
	if err := r.checkFree(ctx); err != nil {
		return err
	}
	return r.renew(ctx)
}

func (r *Removal) read(ctx context.Context) error {
	r.key.API = r.API
	r.key.Name = "the lock"
	r.key.Path = LockPath
	r.key.Pace = r.Pace
	return r.key.Read(ctx)
}

// ReleaseEarlierStart frees the lock if the member has taken it for a pause, and its server has started again since. That
// ends the drain too. Its node calls it when the server is back.
func (r *Removal) ReleaseEarlierStart(ctx context.Context) error {
	if err := r.read(ctx); err != nil {
		return err
	}
	held := r.key.Value
	isOwnPause := held.Holder == r.Member && held.By == "" && held.Does != ""
	start := r.start(ctx)
	hasRestarted := start != "" && held.Start != start
	if !isOwnPause || !hasRestarted {
		return nil
	}
	if err := r.key.Write(ctx, lock{}); err != nil {
		return err
	}
	if _, reachesAgents := r.API.(Drainer); reachesAgents {
		r.drain.id = held.Drain
		r.endDrain(ctx)
	}
	return nil
}

// checkFree lists the members after the lock was read, because its holder may have joined since an earlier look.
func (r *Removal) checkFree(ctx context.Context) error {
	held := r.key.Value
	isOwn := held.Holder == r.Member && held.By == r.By && held.Does == r.Does
	if held.Holder == "" || isOwn || r.key.HasExpired(r.Expiry) {
		return nil
	}
	s, err := GetState(ctx, r.API)
	if err != nil {
		return err
	}
	_, isMember := s.Find(held.Holder)
	switch {
	case !isMember:
		return nil
	case held.By != "":
		return LockedError(held.Holder + " is being removed by " + held.By)
	case held.Does != "": // A node that has lost its power leaves its lock behind, which may thus be months old.
		return LockedError(fmt.Sprintf("making sure that %s has finished %s, which then takes up to %s", held.Holder, held.Does, r.Expiry))
	}
	return LockedError(held.Holder + " is leaving")
}

func (r *Removal) start(ctx context.Context) string {
	if r.Start == nil {
		return ""
	}
	return r.Start(ctx)
}

func (r *Removal) renew(ctx context.Context) error {
	if r.Unlocked {
		return nil
	}
	err := r.key.Write(ctx, lock{r.Member, r.By, r.Does, r.start(ctx), r.drain.id})
	if errors.Is(err, ErrChanged) {
		return LockedError("another node took the lock first")
	}
	return err
}

func (r *Removal) renewed() time.Time {
	if r.Unlocked {
		return time.Now()
	}
	return r.key.Since()
}

// Release lets the next removal begin at once. After Run has succeeded, it may be called when the member is back.
func (r *Removal) Release(ctx context.Context) {
	if r.Unlocked {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseTimeout)
	defer cancel()
	if err := r.key.Write(ctx, lock{}); err != nil && !errors.Is(err, ErrChanged) {
		r.Log.WarnContext(ctx, "cannot release the retirement lock: it expires by itself", "error", err)
	}
	r.endDrain(ctx)
}
