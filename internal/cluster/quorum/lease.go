package quorum

import (
	"context"
	"errors"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"
)

// A [Key] also serves as a lease that needs no common clock. Its owner writes it again and again, and the others measure
// for how long they have seen the same version.

// ErrTakenOver means that a lease has expired, and that somebody else has taken it.
var ErrTakenOver = errors.New("another run has taken over, because this one could not renew its lock in time")

// HasExpired reports whether the owner has not renewed the lease for a time, as far as the reads have shown.
func (k *Key[T]) HasExpired(after time.Duration) bool { return time.Since(k.since) >= after }

// Renew changes and writes the value of a lease that the caller has taken. It returns [ErrTakenOver] unless isOwn accepts
// the stored value. It may call change twice.
func (k *Key[T]) Renew(ctx context.Context, isOwn func(T) bool, change func(*T)) error {
	write := func() error {
		if !isOwn(k.Value) {
			return ErrTakenOver
		}
		changed := k.Value
		change(&changed)
		return k.Write(ctx, changed)
	}
	if err := write(); !errors.Is(err, ErrChanged) {
		return err
	}
	// It may have been a write of the owner whose response was lost.
	if err := k.Read(ctx); err != nil {
		return err
	}
	return write()
}

// KeepAlive calls renew until the context ends, or until renew returns [ErrTakenOver]. It ignores other errors, because
// nobody else can take the lease of an unavailable cluster either.
func KeepAlive(ctx context.Context, interval time.Duration, renew func() error) error {
	for range wait.Every(interval).Delayed().Attempts(ctx) {
		if err := renew(); errors.Is(err, ErrTakenOver) {
			return err
		}
	}
	return nil
}
