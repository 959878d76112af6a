package timekeeper

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"
)

const (
	checkInterval = time.Minute
	// estimatedInterval is short, because people are waiting for a node that has just booted.
	estimatedInterval = 5 * time.Second
)

// Keeper is the agent's part.
type Keeper struct {
	Clock
	// Members returns samples of the other members' clocks that are not estimated, and the size of the cluster.
	Members func(context.Context) (samples []Sample, size int)
	// Client returns the last sample of a key holder's or an admin's computer, or the zero value.
	Client  func() Sample
	RunUnit RunUnit
	Log     *slog.Logger
}

// Run keeps the time until the context ends.
func (k Keeper) Run(ctx context.Context) {
	var checked time.Time
	for range wait.Every(estimatedInterval).Attempts(ctx) {
		if time.Since(checked) < checkInterval && !k.has(estimatedPath) {
			continue
		}
		checked = time.Now()
		if err := k.check(ctx); err != nil && !errors.Is(err, ErrUnmanaged) {
			k.Log.Warn("cannot keep the time", "error", err)
		}
	}
}

func (k Keeper) check(ctx context.Context) error {
	own, err := k.Read()
	if err != nil {
		return err
	}
	if own.Synchronised {
		return errors.Join(k.endEstimate(), k.save())
	}
	if source, found := k.source(ctx, own.State); found {
		return k.Follow(ctx, source, k.RunUnit)
	}
	return k.save()
}

// source returns the clock to follow. Only a majority can set a clock back, which makes expired certificates valid again.
func (k Keeper) source(ctx context.Context, own State) (_ Sample, found bool) {
	members, size := k.Members(ctx)
	slices.SortFunc(members, func(a, b Sample) int { return cmp.Compare(a.Offset(), b.Offset()) })
	if agreed, exists := majority(members, size); exists {
		return agreed, own.Estimated || agreed.Offset().Abs() > Tolerance
	}
	if !own.Estimated {
		return Sample{}, false
	}
	for _, sample := range append(members, k.Client()) {
		if sample.Offset() > 0 && sample.isFresh(k.Now()) {
			return sample, true
		}
	}
	return Sample{}, false
}

// majority returns one of the clocks on which more than half of a cluster agrees.
func majority(sorted []Sample, size int) (_ Sample, exists bool) {
	needed := size/2 + 1
	for first := 0; first+needed <= len(sorted); first++ {
		earliest := sorted[first]
		latest := sorted[first+needed-1]
		if (latest.Offset() - earliest.Offset()).Abs() <= Tolerance {
			return latest, true
		}
	}
	return Sample{}, false
}
