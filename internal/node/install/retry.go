package install

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
)

// The pauses between attempts double from the first to the last.
const firstPause, lastPause = 5 * time.Second, time.Minute

// Retry repeats an attempt after a [SourceError]: the server may come back, or get the right image. Errors of the disk are final.
func Retry(ctx context.Context, after func(time.Duration) <-chan time.Time, log func(string), attempt func() error) error {
	for turn := range wait.Backoff(firstPause, lastPause, 2).WithTimer(after).Attempts(ctx) {
		err := attempt()
		var source *SourceError
		if !errors.As(err, &source) || ctx.Err() != nil {
			return err
		}
		log(fmt.Sprintf("%v; retrying in %v", hints.Render(err), turn.Pause))
	}
	return ctx.Err()
}
