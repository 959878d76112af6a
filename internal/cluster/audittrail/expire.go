package audittrail

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/cloud/objectstore"
	"github.com/strongroom/strongroom/internal/node/lineage"
)

// relatedLasts is the least time for which another lineage keeps all its pieces after its last one. It may be the
// original, with a longer retention, and only be switched off.
const relatedLasts = 365 * day

// Expire deletes the pieces of a lineage that are older than keep, and returns their number. Only days from which the store
// has a piece of that lineage count towards that age, so a clock that jumps ahead deletes one day more at most. A piece
// that the store's own rules protect stays. It lists all months, so once a day is enough.
//
// The pieces of another lineage go together, when its last one is older than both keep and a year.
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
	ages := ages{own: own, keep: keep, now: now, oldestDay: dayOf(now), hasEnded: map[lineage.ID]bool{}}
	for _, month := range slices.Backward(months) {
		pieces, err := s.List(ctx, month)
		if err != nil {
			return removed, err
		}
		for _, listed := range slices.Backward(pieces) {
			if !ages.hasExpired(listed.Piece) {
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

// ages is given all pieces, the newest first.
type ages struct {
	own       lineage.ID
	keep      time.Duration
	now       time.Time
	oldestDay time.Time     // of the own pieces so far
	laterDays time.Duration // how many days with own pieces follow oldestDay
	hasEnded  map[lineage.ID]bool
}

func (a *ages) hasExpired(p Piece) bool {
	if p.Lineage != a.own {
		return a.hasLineageEnded(p)
	}
	if itsDay := dayOf(p.Last); itsDay.Before(a.oldestDay) {
		a.oldestDay = itsDay
		a.laterDays += day
	}
	return a.laterDays-day >= a.keep // The last entry of a day is one day younger than its first.
}

// hasLineageEnded goes by the newest piece of a lineage. The own pieces reach back only as far as keep, so only that much of
// the silence can be counted in their days.
func (a *ages) hasLineageEnded(p Piece) bool {
	if _, isDecided := a.hasEnded[p.Lineage]; !isDecided {
		a.hasEnded[p.Lineage] = a.laterDays >= a.keep && a.now.Sub(p.Last) > max(a.keep, relatedLasts)
	}
	return a.hasEnded[p.Lineage]
}
