// Package removal takes a member out of its cluster before a workstation destroys its disk, on any platform. It gathers
// the facts for [quorum.State.SafeToDestroy], which decides, and waits until that agrees.
package removal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
)

// IncompleteHint is the remedy if the cluster cannot lose a member.
const IncompleteHint = "first have the other machines unsealed, and replace the dead ones; if the cluster is meant to be " +
	"smaller, take the missing machines out of its inventory or its node_count"

// OneCopyWarning belongs into the plan of a removal that keeps one member.
const OneCopyWarning = "This leaves ONE COPY of the data, on the only member that remains."

// Removal is the removal of one machine's member.
type Removal struct {
	API  quorum.API
	By   string // the command, for the lock
	Keep int    // as in [quorum.State.SafeToDestroy]
	// Inspect asks the nodes anew each time. It is nil if the machine is gone.
	Inspect func(context.Context) (quorum.Holdings, error)
	// OnlyDead refuses a healthy member, because its machine was believed to be gone.
	OnlyDead bool
	Pace     time.Duration // between two attempts
	Timeout  time.Duration // for all attempts
	Say      func(string)
}

// Run returns nil when the cluster lists no member that runs on the machine, and its disk may be destroyed.
func (r Removal) Run(ctx context.Context, runsOnMachine func(quorum.Member) bool) error {
	d := r.Member("")
	return r.Retry(ctx, func() error {
		// This also covers a machine that is no member, and saves the active node a needless step-down.
		if err := r.checkDisk(ctx); err != nil {
			return err
		}
		state, err := quorum.GetState(ctx, r.API)
		if err != nil {
			return err
		}
		for _, member := range state.Members {
			if !runsOnMachine(member) {
				continue
			}
			d.Member = member.ID
			if err := d.Remove(ctx, func(context.Context) error { return nil }); err != nil {
				return err
			}
		}
		return nil
	})
}

// CheckAll waits until the cluster could lose the members of several machines, one after the other. It removes none, so each
// of them must still pass [Removal.Run].
func (r Removal) CheckAll(ctx context.Context, machines []func(quorum.Member) bool) error {
	return r.Retry(ctx, func() error {
		state, err := quorum.GetState(ctx, r.API)
		if err != nil {
			return err
		}
		for _, runsOnMachine := range machines {
			i := slices.IndexFunc(state.Members, runsOnMachine)
			if i < 0 {
				continue
			}
			if err := state.SafeToDestroy(state.Members[i].ID, r.Keep, quorum.Holdings{}); err != nil {
				return err
			}
			state.Members = slices.DeleteFunc(state.Members, runsOnMachine)
			state.Tolerance = len(state.Members) // Autopilot's figure no longer applies, and the rule counts the voters itself.
		}
		return nil
	})
}

// checkDisk returns an error if something would be lost with the disk. It needs no cluster.
func (r Removal) checkDisk(ctx context.Context) error {
	if r.Inspect == nil {
		return nil
	}
	holdings, err := r.Inspect(ctx)
	if err != nil {
		return err
	}
	return holdings.Check()
}

// Member serves a caller that stops a member first, and removes it later.
func (r Removal) Member(id string) *quorum.Removal {
	d := &quorum.Removal{API: r.API, Member: id, By: r.By, Keep: r.Keep, Inspect: r.Inspect,
		Expiry: quorum.DefaultExpiry, Pace: min(r.Pace, time.Second/2), Log: slog.New(slog.DiscardHandler), Warn: r.Say}
	d.StepDown = func(ctx context.Context) error {
		r.Say("it is the active node: stepping down")
		return quorum.HandOver(ctx, r.API, d.Member, d.Pace)
	}
	d.Require = func(s quorum.State) error {
		member, _ := s.Find(d.Member)
		if r.OnlyDead && member.Healthy {
			return fmt.Errorf("%s is still healthy", member.ID)
		}
		return nil
	}
	return d
}

// Retry repeats an attempt to depart until it succeeds, needs a person, or has used up the time.
func (r Removal) Retry(ctx context.Context, attempt func() error) error {
	var err error
	said := ""
	for range wait.Every(r.Pace).For(r.Timeout).Attempts(ctx) {
		err = attempt()
		_, needsPerson := errors.AsType[*quorum.LossError](err)
		if err == nil || needsPerson {
			return err
		}
		if quorum.NoAccess(err) {
			return hints.With(err, "use a token with the policy of a rollout, which imagebuild help rollout-by-hand shows")
		}
		if hints.Render(err) != said && ctx.Err() == nil {
			said = hints.Render(err)
			r.Say("waiting: " + said)
		}
	}
	if errors.As(err, new(quorum.UnsafeError)) {
		return hints.With(err, IncompleteHint)
	}
	return cmp.Or(err, ctx.Err())
}
