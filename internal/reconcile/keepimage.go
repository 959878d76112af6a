package reconcile

import (
	"context"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
)

// keepingSteps tries only once in a run, because a failure of the step does not end the run.
func (u *up) keepingSteps(ctx context.Context, f observedState) ([]clusterdir.Step, error) {
	if !u.IsAdmin() || u.triedToKeepImage {
		return nil, nil
	}
	steps, err := bake.PlanKeeping(ctx, u.Run, f.view, f.image)
	for i, step := range steps {
		steps[i].Do = func(ctx context.Context) error {
			u.triedToKeepImage = true
			return step.Do(ctx)
		}
	}
	return steps, err
}

// keepImage comes last, because it may take a bake.
func (p *planner) keepImage() []Action { return actions(kindBackup, p.keeping...) }
