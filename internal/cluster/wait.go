package cluster

import (
	"cmp"
	"context"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"
)

const (
	// queryTimeout bounds one query of a server's state.
	queryTimeout = 5 * time.Second
	// changeTimeout bounds one change: a join, a step-down, a login. For a join the active node writes to its disks and may call a key management
	// service.
	changeTimeout = 45 * time.Second
)

// until repeats try, at intervals that grow from pace to slowest, until it is done or limit is over, and returns its last error.
func until(ctx context.Context, limit, pace, slowest time.Duration, try func(context.Context) (done bool, err error)) error {
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	var last error
	for range wait.Backoff(pace, slowest, 1.25).Jittered().Attempts(limited) {
		done, err := try(limited)
		if done {
			return err
		}
		if last != nil && over(limited) {
			err = last // this one was interrupted
		}
		last = err
	}
	return cmp.Or(ctx.Err(), last, context.DeadlineExceeded)
}

// over reports whether the time of a context has run out. A dialer sees the deadline itself, and may be earlier than the context's timer.
func over(ctx context.Context) bool {
	deadline, bounded := ctx.Deadline()
	return ctx.Err() != nil || bounded && !time.Now().Before(deadline)
}
