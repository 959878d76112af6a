package slot

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"
)

// reachedMark exists when an operator has reached the running trial. It does not survive the boot.
const reachedMark = "/run/hostcheck/slot-reached"

const reachPace = 100 * time.Millisecond

// notReached is the reason of a trial that ends while it waits for an operator.
const notReached = "the gate passed, but no operator reached the node before the trial ended: either the image cannot " +
	"use the network or serve the operator's API, or the command that began the upgrade was no longer waiting"

var errNotReached = errors.New("this image is on trial, and no operator has reached the node")

// AwaitOperator runs between the gate and [Node.Accept]. On trial, it waits until an operator reaches the node, because
// the gate cannot see whether anybody could ever repair the image. A permanent image never waits.
//
// requests returns how many requests of other machines the operator's API has authenticated in this boot. Only a
// further request counts, so that it meets the node as the gate has seen it. The trial's deadline ends the wait.
func (n Node) AwaitOperator(ctx context.Context, log *slog.Logger, requests func() uint64) error {
	before := requests()
	waits := false
	err := n.change(func(s *step) error {
		waits = s.state.OnTrial(s.running) && !s.reached()
		if !waits {
			return nil
		}
		// Somebody may reset a machine that does not answer, and GiveUp does not run then.
		s.state.Trial.Reason = notReached
		s.state.Trial.AwaitsOperator = true
		return s.save()
	})
	if err != nil || !waits {
		return err
	}
	log.Info("the gate has passed: this image becomes permanent when an operator reaches the node, " +
		"for example with imagebuild node status")
	if err := awaitIncrease(ctx, before, requests); err != nil {
		return err
	}
	return n.change(func(s *step) error { return s.mark(reachedMark) })
}

// awaitIncrease waits until a count rises. The count may begin again at zero meanwhile.
func awaitIncrease(ctx context.Context, before uint64, count func() uint64) error {
	for range wait.Every(reachPace).Attempts(ctx) {
		now := count()
		if now > before {
			return nil
		}
		before = now
	}
	return errNotReached
}

func (n Node) reached() bool {
	_, err := os.Stat(n.path(reachedMark))
	return err == nil
}

// awaitsOperator reports whether the running trial has begun to wait for an operator, and none has come.
func (n Node) awaitsOperator() bool {
	state, err := n.State()
	if err != nil || state.Trial == nil {
		return false
	}
	return state.Trial.AwaitsOperator && !n.reached()
}

// MarkAttended records that a client has tried to reach the node throughout its latest failed trial.
func (n Node) MarkAttended() error {
	return n.change(func(s *step) error {
		f := s.state.Failure(s.state.FellBack)
		if f == nil {
			return nil
		}
		f.Unattended = false
		return s.save()
	})
}
