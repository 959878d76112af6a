package clusterdir

import (
	"context"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
)

// Retry is [wait.Schedule.Retry], and shows each error as the reason to wait.
func (r *Run) Retry(ctx context.Context, schedule wait.Schedule, try func() error) error {
	defer r.Progress.Show()
	return schedule.Retry(ctx, func() error {
		err := try()
		if err != nil && ctx.Err() == nil {
			r.Progress.Wait("waiting: " + hints.Line(err))
		}
		return err
	})
}
