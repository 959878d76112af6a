package rollout

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/vault"
)

// maxStepDowns bounds the attempts of one run, each of which interrupts the clients.
const maxStepDowns = 3

var errStaysActive = hints.With(fmt.Errorf("no other node has stayed active after %d step-downs", maxStepDowns), "read the server's log on the standbys")

// remove makes one attempt to take a member out of the Raft configuration. The next look at the cluster shows whether it is gone.
func (r *run) remove(ctx context.Context, c Cluster, old Member) (next step, waitsFor string, err error) {
	gone := removed{ID: old.ID, Host: old.Host, Foreign: slices.Contains(r.Target.Foreign, old.ID)}
	gone.Untouched = old.NodeID == ""
	if r.Audit != nil && !gone.Foreign && r.savedAudit != old.ID {
		return r.saveAudit(old), "", nil
	}
	if gone.Foreign {
		if !r.proven && len(c.among(r.Target.Foreign)) == 1 {
			return r.prove(ctx, c, old)
		}
		_, err := r.Cluster.Seal(ctx, old.Host)
		gone.Responded = err == nil
	}
	waitsFor, err = r.underLock(ctx, c, old, r.removal.Remove, func(ctx context.Context) error {
		if err := r.record.update(ctx, func(p *progress) { p.Removed = &gone }); err != nil {
			return err
		}
		r.Print(fmt.Sprintf("removing %s (%s) from the cluster", old.ID, describe(old)))
		r.changed = true
		r.removing = old.ID
		return nil
	})
	if err != nil || waitsFor != "" {
		return nil, waitsFor, err
	}
	return func(context.Context) error { return nil }, "", nil
}

// removalMethod is the method Run or Remove of the rollout's removal.
type removalMethod func(ctx context.Context, underLock func(context.Context) error) error

// underLock makes one attempt to call act under the lock, when the cluster can lose a member and that is not active.
func (r *run) underLock(ctx context.Context, c Cluster, old Member, attempt removalMethod, act step) (waitsFor string, err error) {
	d := &r.removal
	d.Member = old.ID
	d.Keep = r.keeps(old)
	d.Inspect = func(ctx context.Context) (quorum.Holdings, error) { return r.Target.holdings(ctx, r.Cluster, old) }
	d.StepDown = func(ctx context.Context) error { return r.stepDown(ctx, old) }
	d.Require = func(s quorum.State) error {
		if len(s.Members) != len(c.Members) {
			return errors.New(members(len(s.Members)) + " now, so the next step has to be chosen again")
		}
		leaving, _ := s.Find(old.ID)
		if !old.serves() && leaving.Voter && leaving.Healthy {
			return errors.New(old.ID + " has come back")
		}
		for _, m := range s.Members {
			if _, known := c.find(m.ID); !known {
				return errors.New(m.ID + " has joined, so the next step has to be chosen again")
			}
			if old.serves() && m.ID != old.ID && !((m.Voter || m.Spare()) && m.Healthy) {
				return errors.New(m.ID + " is not a healthy voter")
			}
		}
		return nil
	}
	locked := false // An error from then on is not about the lock.
	underLock := func(ctx context.Context) error {
		locked = true
		return act(ctx)
	}
	err = attempt(ctx, underLock)
	if quorum.NoAccess(err) && !locked && !d.Unlocked {
		// A cluster's stored policy may not cover the lock.
		r.Print(fmt.Sprintf("warning: %v; let no node retire during this rollout (see imagebuild help rollout-by-hand)", hints.Render(err)))
		d.Unlocked = true
		err = attempt(ctx, underLock)
	}
	switch {
	case err == nil, vault.StatusCode(err) == http.StatusForbidden, errors.Is(err, quorum.ErrTakenOver), errors.Is(err, errStaysActive):
		return "", err
	}
	return hints.Render(err), nil
}

// keeps returns the number of healthy members that must remain without old, as [quorum.State.SafeToDestroy] takes it.
func (r *run) keeps(old Member) int {
	switch {
	case !old.serves():
		return 0
	case r.Add != nil: // The successor has joined already.
		return r.Size
	case r.Size == 2: // That may be what is left of three, so it is no wish for a single copy.
		return 0
	}
	return r.Size - 1
}

// stepDown is handOver for a limited number of times.
func (r *run) stepDown(ctx context.Context, old Member) error {
	if r.stepDowns++; r.stepDowns > maxStepDowns {
		return errStaysActive
	}
	return r.handOver(ctx, old)
}

// handOver returns when another node than old is active. Any member forwards the request.
func (r *run) handOver(ctx context.Context, old Member) error {
	r.Print(old.ID + " is the active node: stepping down")
	r.changed = true
	return quorum.HandOver(ctx, r.Cluster, old.ID, r.removal.Pace)
}
