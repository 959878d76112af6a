package nodeops

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
)

// startTime is how long a server may take to start and to find the active node, once its node answers.
const startTime = time.Minute

// briefly returns a runner for a wait that needs neither a boot nor key holders.
func (r Runner) briefly() Runner {
	if r.Wait > startTime {
		r.Wait = startTime
		r.brief = true
	}
	return r
}

// starting reports whether a server passes through this condition while it starts.
func starting(c cluster.Condition) bool { return c == cluster.Down || c == cluster.Sealed }

// intended reports whether a command may end with a server in this condition. The server either serves, or waits for
// something that is no part of the command: its key holders, or its first cluster.
func intended(c cluster.Condition) bool {
	return c.Serves() || c == cluster.AwaitsKeys || c == cluster.Uninitialized
}

// keptDown reports whether a mark keeps the node's server from starting, so that waiting for it is of no use.
func keptDown(s messages.Survey) bool { return s.Held || s.Resetting || s.SealHeld }

func keptDownError(s messages.Survey) error {
	if s.Held || s.Resetting {
		return hints.With(errors.New("an unfinished recovery or reset keeps the server down"), "run imagebuild node recover")
	}
	return hints.With(errors.New("the server is held, because it was sealed on purpose"), "see imagebuild help deliberate-seal")
}

// confirmAll turns each change into a failure unless its server is now seen in an intended condition.
func (r Runner) confirmAll(ctx context.Context, changes []Change) []Change {
	return eachOf(ctx, changes, func(ctx context.Context, c Change) Change {
		if c.Err != nil {
			return c
		}
		return r.briefly().confirm(ctx, c, intended)
	})
}

// confirm turns a change into a failure unless its server reaches a wanted condition.
func (r Runner) confirm(ctx context.Context, c Change, wanted func(cluster.Condition) bool) Change {
	s, err := r.await(ctx, c.Node, func(s messages.Survey) bool { return wanted(s.Condition) || keptDown(s) })
	if err == nil && !wanted(s.Condition) {
		err = keptDownError(s)
	}
	c.Result.Condition = s.Condition
	if err != nil {
		c.Err = fmt.Errorf("%s, but %w", c.Result.Summary, err)
	}
	return c
}
