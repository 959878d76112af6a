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
	if keep <= 0 {
		return 0, nil
	}
	months, err := s.Months(ctx, time.Time{})
	if err != nil {
		return 0, err
	}
	oldestDay := dayOf(now)
	var laterDays time.Duration // how many days follow oldestDay
	for _, month := range slices.Backward(months) {
		pieces, err := s.List(ctx, month)
		if err != nil {
			return removed, err
		}
		for _, listed := range slices.Backward(pieces) {
			if listed.Piece.Lineage != own {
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
				continue
			}
			err := s.Remove(ctx, listed.Piece)
			if errors.Is(err, objectstore.ErrRetained) {
				continue
			}
			if err != nil {
				return removed, err
			}
			removed++
		}
	}
	return removed, nil
}
