package audittrail

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/cloud/objectstore"
	"github.com/strongroom/strongroom/internal/node/lineage"
)

// Expire deletes the pieces of a lineage that are older than keep, and returns their number. Only days from which the store
// has a piece of that lineage count towards that age, so a clock that jumps ahead deletes one day more at most. A piece
// that the store's own rules protect stays. It lists all months, so once a day is enough.
//
// Without keep, nothing expires: a host has none from the installation of a package until it is configured again.
func (s Store) Expire(ctx context.Context, own lineage.ID, now time.Time, keep time.Duration) (removed int, err error) {
	return s.ExpireAll(ctx, []lineage.ID{own}, now, keep)
}

// ExpireAll is [Store.Expire] for the lineages that have succeeded each other, as one log.
func (s Store) ExpireAll(ctx context.Context, lineages []lineage.ID, now time.Time, keep time.Duration) (removed int, _ error) {
	_, err := s.eachExpired(ctx, lineages, now, keep, func(p Piece) error {
		err := s.Remove(ctx, p)
		if errors.Is(err, objectstore.ErrRetained) {
			return nil
		}
		if err == nil {
			removed++
		}
		return err
	})
	return removed, err
}

// KeptSince returns the time before which [Store.ExpireAll] would keep no piece. It is zero if the log is too short.
func (s Store) KeptSince(ctx context.Context, lineages []lineage.ID, now time.Time, keep time.Duration) (time.Time, error) {
	return s.eachExpired(ctx, lineages, now, keep, func(Piece) error { return nil })
}

func (s Store) eachExpired(ctx context.Context, lineages []lineage.ID, now time.Time, keep time.Duration, do func(Piece) error) (keptSince time.Time, _ error) {
	if keep <= 0 {
		return time.Time{}, nil
	}
	months, err := s.Months(ctx, time.Time{})
	if err != nil {
		return time.Time{}, err
	}
	oldestDay := dayOf(now)
	var laterDays time.Duration // how many days follow oldestDay
	for _, month := range slices.Backward(months) {
		pieces, err := s.List(ctx, month)
		if err != nil {
			return time.Time{}, err
		}
		for _, listed := range slices.Backward(pieces) {
			if !slices.Contains(lineages, listed.Piece.Lineage) {
				continue
			}
			itsDay := dayOf(listed.Piece.Last)
			if itsDay.Before(oldestDay) {
				oldestDay = itsDay
				laterDays += day
			}
			// The last entry of a day is one day younger than its first.
			isExpired := laterDays-day >= keep
			if !isExpired {
				if laterDays >= keep {
					keptSince = oldestDay
				}
				continue
			}
			if err := do(listed.Piece); err != nil {
				return time.Time{}, err
			}
		}
	}
	return keptSince, nil
}
