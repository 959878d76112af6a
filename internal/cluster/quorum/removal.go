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

// LockPath is the key of the lock that every departure takes.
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
	// Holder is the member that leaves, also if a rollout has taken the lock: nodes of earlier releases ignore a holder that is no member.
	Holder string `json:"holder"`
	By     string `json:"by,omitempty"`
	Does   string `json:"does,omitempty"`
}

// Removal takes one voter away from a cluster. Keep it between attempts, because it measures for how long another holder has not renewed the lock.
type Removal struct {
	API      API
	Member   string // id of the member that leaves
	By       string // who acts for it; empty: its own node
	Does     string // "restarting", for a member that will return; empty: it leaves
	Tolerate bool   // as in [State.SafeToRemove]
	Keep     int    // as in [State.SafeToDestroy]
	// Inspect is called under the lock, and asks the member's node what its disk holds; nil: the disk is not destroyed.
	Inspect func(context.Context) (Holdings, error)
	// StepDown is called under the lock if the member is the active node, and returns when another node is active.
	StepDown func(context.Context) error
	// Require is a further condition for each state of the cluster; nil: none.
	Require func(State) error
	// Unlocked leaves out the lock, for a rollout whose token cannot take it.
	Unlocked bool
	Expiry   time.Duration // of the lock
	Pace     time.Duration // between two looks at the cluster
	Log      *slog.Logger

	key Key[lock]
}

// Run makes one attempt: it takes the lock, waits for fresh evidence that the cluster can lose the member, and calls act, which removes or stops it.
// The context of act ends with the lock. An error of Run's own is an [UnsafeError], a [LossError], a [LockedError] or a [RequestError].
func (d *Removal) Run(ctx context.Context, act func(context.Context) error) error {
	s, err := GetState(ctx, d.API)
	if err != nil {
		return err
	}
	if err := d.allows(s); err != nil {
		return err
	}
	if err := d.take(ctx); err != nil {
		return err
	}
	err = d.awaitHeartbeats(ctx)
	if err == nil {
		err = d.checkHoldings(ctx)
	}
	if err == nil {
		// This write fails if the lock has expired meanwhile and somebody else has taken it.
		err = d.renew(ctx)
	}
	if err != nil {
		if !errors.As(err, new(LockedError)) {
			d.Release(ctx)
		}
		return err
	}
	// From here on the member may be gone even if act fails, so the lock is not released. It ends with the membership, or it expires.
	limited, cancel := context.WithDeadline(ctx, d.renewed().Add(d.Expiry))
	defer cancel()
	return act(limited)
}

// checkHoldings follows the step-down, because the active node may make key shares and backups until then.
func (d *Removal) checkHoldings(ctx context.Context) error {
	if d.Inspect == nil {
		return nil
	}
	called := time.Now()
	holdings, err := d.Inspect(ctx)
	if err != nil {
		return err
	}
	if time.Since(called) > rollCallLife { // An unreachable node has held the inspection up.
		if err := d.awaitHeartbeats(ctx); err != nil {
			return err
		}
	}
	s, err := GetState(ctx, d.API)
	if err != nil {
		return err
	}
	return d.allowsWith(s, holdings)
}

func (d *Removal) allows(s State) error { return d.allowsWith(s, Holdings{}) }

func (d *Removal) allowsWith(s State, holdings Holdings) error {
	if d.Require != nil {
		if err := d.Require(s); err != nil {
			return err
		}
	}
	m, _ := s.Find(d.Member)
	staysListed := d.Does != ""
	mayBePromoted := !m.Voter && m.Healthy && !m.Spare()
	if staysListed && mayBePromoted {
		// Autopilot goes on calling a stopped server healthy for some seconds, and may make it a voter meanwhile.
		return s.canMissOneMoreVoter(d.Member)
	}
	if !staysListed {
		if err := s.SafeToDestroy(d.Member, d.Keep, holdings); err != nil {
			return err
		}
	}
	return s.SafeToRemove(d.Member, d.Tolerate)
}

// awaitHeartbeats returns nil when every remaining voter has either been heard from or is known to be down, those that were heard from are enough, and
// the member is not the active node. It steps down only then, because an election with a dead voter interrupts the clients for longer.
func (d *Removal) awaitHeartbeats(ctx context.Context) error {
	var (
		call   rollCall
		active bool
	)
	err := d.await(ctx, func(s State, asked time.Time, late bool) (bool, error) {
		if err := d.allows(s); err != nil {
			return true, err
		}
		call.observe(s, asked)
		active = s.leader().ID == d.Member
		present, silent := call.present(d.Member)
		if len(silent) == 0 || late && d.allows(present) == nil {
			return true, nil
		}
		return false, UnsafeError("the cluster cannot lose " + d.Member + " yet: the active node has not heard from " + strings.Join(silent, ", "))
	})
	if err != nil || !active {
		return err
	}
	if err := d.StepDown(ctx); err != nil {
		return err
	}
	// A new active node reports a member as healthy only after a heartbeat in its own term, which takes some seconds.
	return d.await(ctx, func(s State, _ time.Time, _ bool) (bool, error) {
		if s.leader().ID == d.Member {
			return true, UnsafeError(d.Member + " has stepped down, and is the active node again")
		}
		err := d.allows(s)
		return err == nil, err
	})
}

// await looks at the cluster and renews the lock until look is done, and returns its last error. The look after the timeout is the late one.
func (d *Removal) await(ctx context.Context, look func(s State, asked time.Time, late bool) (done bool, err error)) error {
	end := time.Now().Add(rollCallTimeout)
	var last error
	for range wait.Every(d.Pace).Attempts(ctx) {
		if time.Since(d.renewed()) > d.Expiry/4 {
			if err := d.renew(ctx); err != nil {
				return err
			}
		}
		asked := time.Now()
		s, err := GetState(ctx, d.API)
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
func (d *Removal) take(ctx context.Context) error {
	if d.Unlocked {
		return nil
	}
	d.key.API, d.key.Name, d.key.Path, d.key.Pace = d.API, "the lock", LockPath, d.Pace
	if err := d.key.Read(ctx); err != nil {
		return err
	}
	if err := d.checkFree(ctx); err != nil {
		return err
	}
	return d.renew(ctx)
}

// checkFree lists the members after the lock was read, because its holder may have joined since an earlier look.
func (d *Removal) checkFree(ctx context.Context) error {
	held := d.key.Value
	hasExpired := time.Since(d.key.Since()) >= d.Expiry
	if held.Holder == "" || held == d.own() || hasExpired {
		return nil
	}
	s, err := GetState(ctx, d.API)
	if err != nil {
		return err
	}
	_, isMember := s.Find(held.Holder)
	switch {
	case !isMember:
		return nil
	case held.By != "":
		return LockedError(held.Holder + " is being removed by " + held.By)
	case held.Does != "": // A node that has rebooted cannot release the lock, which may thus be months old.
		return LockedError(fmt.Sprintf("%s is %s, or has finished and left the lock, which is then free within %s", held.Holder, held.Does, d.Expiry))
	}
	return LockedError(held.Holder + " is leaving")
}

func (d *Removal) own() lock { return lock{d.Member, d.By, d.Does} }

func (d *Removal) renew(ctx context.Context) error {
	if d.Unlocked {
		return nil
	}
	err := d.key.Write(ctx, d.own())
	if errors.Is(err, ErrChanged) {
		return LockedError("another node took the lock first")
	}
	return err
}

func (d *Removal) renewed() time.Time {
	if d.Unlocked {
		return time.Now()
	}
	return d.key.Since()
}

// Release lets the next departure begin at once. After Run has succeeded, it may be called when the member is back.
func (d *Removal) Release(ctx context.Context) {
	if d.Unlocked {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseTimeout)
	defer cancel()
	if err := d.key.Write(ctx, lock{}); err != nil && !errors.Is(err, ErrChanged) {
		d.Log.WarnContext(ctx, "cannot release the retirement lock: it expires by itself", "error", err)
	}
}
