package converge

import (
	"context"
	"slices"

	"github.com/strongroom/strongroom/internal/deploy/road"
	"github.com/strongroom/strongroom/internal/deploy/road/backups"
	"github.com/strongroom/strongroom/internal/deploy/road/keys"
)

// outcome describes the end of a run. pending may be nil.
func (u *up) outcome(ctx context.Context, pending *road.Pending) (Outcome, error) {
	v := u.attendant.lastView()
	o := Outcome{View: v, Steps: len(u.done), Tasks: v.Tasks(u.Dir)}
	if pending != nil {
		o.Waits = true
		o.Tasks = pending.Tasks
		return o, nil
	}
	o.Waits = slices.ContainsFunc(v.Nodes, road.Node.AwaitsHolders)
	state, err := backups.Look(ctx, u.Run, v)
	o.Tasks = slices.Concat(o.Tasks, keys.Tasks(u.Dir), state.Tasks)
	return o, err
}

// waitForHolders is the error of a run that cannot go on while servers are sealed.
func (u *up) waitForHolders(v road.View) error {
	again := road.Task{Text: "Then run this command again, to do the rest.", Commands: []string{u.Dir.Command("up")}}
	return &road.Pending{Tasks: append(v.Tasks(u.Dir), again)}
}
