// Package wait sleeps, polls and retries. A [Schedule] states when the attempts are made, and the caller decides what
// their results mean:
//
//	for range wait.Every(time.Second).For(time.Minute).Attempts(ctx) {
//		if ready() {
//			return nil
//		}
//	}
//	return errNotReady
//
// The package starts no goroutines, and works under testing/synctest.
package wait

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"
)

// Sleep returns after d, or as soon as the context ends. It returns the context's error.
func Sleep(ctx context.Context, d time.Duration) error {
	return receive(ctx, time.After(d))
}

func receive(ctx context.Context, timer <-chan time.Time) error {
	select {
	case <-ctx.Done():
	case <-timer:
	}
	return ctx.Err()
}

// Jitter returns a random duration within a quarter of d, so that nodes that start together do not send their requests
// together.
func Jitter(d time.Duration) time.Duration {
	return d*3/4 + rand.N(d/2+1)
}

// Until calls try until it returns nil, with a pause of interval after each error. If the context ends first, the error
// wraps its cause and the last error of try.
func Until(ctx context.Context, interval time.Duration, try func(context.Context) error) error {
	var last error
	for range Every(interval).Attempts(ctx) {
		err := try(ctx)
		if err == nil {
			return nil
		}
		// An attempt that was interrupted says less than the attempt before it.
		if last == nil || ctx.Err() == nil {
			last = err
		}
	}
	return fmt.Errorf("%w (last error: %w)", context.Cause(ctx), last)
}
