package converge

import (
	"context"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/deploy/road"
	"github.com/strongroom/strongroom/internal/deploy/road/backups"
	"github.com/strongroom/strongroom/internal/deploy/road/keys"
	"github.com/strongroom/strongroom/internal/deploy/road/machines"
)

// outcome describes the end of a run. pending may be nil.
func (u *up) outcome(ctx context.Context, pending *road.Pending) (Outcome, error) {
	v := u.attendant.lastView()
	o := Outcome{View: v, Steps: len(u.done), Tasks: v.HolderTasks(u.Dir, u.Site.Cluster())}
	if pending != nil {
		o.Waits = true
		o.Tasks = pending.Tasks
		return o, nil
	}
	o.Waits = slices.ContainsFunc(v.Nodes, road.Node.AwaitsHolders)
	if u.hasOldServers(v) {
		o.Waits = true
		o.Tasks = append(o.Tasks, machines.MoveTask(u.Dir, u.Site.Cluster().Size, v.APIPort()))
		return o, nil
	}
	state, err := backups.Look(ctx, u.Run, v)
	o.Tasks = slices.Concat(o.Tasks, keys.Tasks(u.Dir), state.Tasks)
	return o, err
}

// waitForHolders is the error of a run that cannot go on while servers are sealed.
func (u *up) waitForHolders(v road.View) error {
	again := road.Task{Text: "Then run this command again, to do the rest.", Commands: []string{u.commandForTheRest()}}
	return &road.Pending{Tasks: append(v.HolderTasks(u.Dir, u.Site.Cluster()), again)}
}

// checkUnsealed ends the run if a node of the directory waits for other holders.
func (u *up) checkUnsealed(v road.View) error {
	isSealed := func(n road.Node) bool { return v.Describes(n) && n.AwaitsHolders() }
	if slices.ContainsFunc(v.Nodes, isSealed) {
		return u.waitForHolders(v)
	}
	return nil
}

// commandForTheRest repeats the wishes that are still open.
func (u *up) commandForTheRest() string {
	var flags []string
	if u.Wishes.Update {
		flags = append(flags, "--update")
	}
	if len(u.Wishes.Replace) > 0 && !u.mayHaveReplaced {
		flags = append(flags, "--replace-machine", strings.Join(u.Wishes.Replace, ","))
	}
	return u.Dir.Command("up", flags...)
}
