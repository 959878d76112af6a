package clusterdir

import (
	"context"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
)

// RestWhileBooting limits the pause after a look at machines that are starting. Such a look is slow because connections
// time out, which costs the nodes nothing.
const RestWhileBooting = 3 * time.Second

// Retry is [wait.Schedule.Retry], and shows each error as the reason to wait.
func (r *Run) Retry(ctx context.Context, schedule wait.Schedule, try func() error) error {
	defer r.Progress.Show()
	return schedule.Retry(ctx, func() error {
		err := try()
		if err != nil && ctx.Err() == nil {
			reason, _ := hints.Split(err.Error())
			r.Progress.Wait("waiting: " + reason)
		}
		return err
	})
}
