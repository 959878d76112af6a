package fetch

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"
)

// temporary is an error that is worth another attempt.
type temporary struct{ error }

func (t temporary) Unwrap() error { return t.error }

// Temporary marks an error for [Retry].
func Temporary(err error) error { return temporary{err} }

// IsTemporary reports whether [Retry] would make another attempt after this error.
func IsTemporary(err error) bool { return errors.As(err, new(temporary)) }

// Retry calls attempt until it succeeds, fails with an error that is not [Temporary], or the time is over. The pauses
// double from 250 ms to 4 s. onRetry, which may be nil, gets the error of each attempt that is followed by another.
func Retry(ctx context.Context, onRetry func(error), attempt func(context.Context) error) error {
	var err error
	for turn := range wait.Backoff(time.Second/4, 4*time.Second, 2).Attempts(ctx) {
		err = attempt(ctx)
		if !IsTemporary(err) {
			return err
		}
		deadline, limited := ctx.Deadline()
		endsInPause := limited && time.Until(deadline) <= turn.Pause
		if ctx.Err() != nil || endsInPause {
			break
		}
		if onRetry != nil {
			onRetry(err)
		}
	}
	return fmt.Errorf("timed out: %w", err)
}
