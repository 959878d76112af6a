package reconcile

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/clusterdir/machines"
	"github.com/strongroom/strongroom/internal/clusterdir/worktree"
	"github.com/strongroom/strongroom/internal/platform"
)

// outcome describes the end of a run. pending may be nil.
func (u *up) outcome(ctx context.Context, pending *clusterdir.Pending) (Outcome, error) {
	v := u.unsealer.lastView()
	o := Outcome{View: v, Steps: len(u.done), Tasks: v.HolderTasks(u.Dir, u.Provider.Cluster())}
	keyShares, err := u.finishShares(ctx, v)
	if err != nil {
		return o, err
	}
	if pending != nil {
		o.Waits = true
		o.Tasks = pending.Tasks
		return o, nil
	}
	o.Waits = slices.ContainsFunc(v.Nodes, clusterdir.Node.AwaitsHolders) || slices.ContainsFunc(v.Nodes, clusterdir.Node.IsSealedOnPurpose)
	if hasOldServers(u.Run, v) {
		o.Waits = true
		o.Tasks = append(o.Tasks, machines.MoveTask(u.Dir, u.Provider.Cluster().Size, v.APIPort()))
		return o, nil
	}
	o.Tasks = append(o.Tasks, keyShares.Tasks()...)
	if keyShares.AwaitsFirstProofs() {
		o.Waits = true
		o.Tasks = append(o.Tasks, clusterdir.Task{Commands: []string{u.Dir.Command("up")},
			Text: "Store nothing in the cluster until enough holders have proven that they can decrypt their key shares. Then run this command again."})
	}
	removals, err := platform.RemovalTasks(u.Run)
	if err != nil {
		return o, err
	}
	o.Waits = o.Waits || len(removals) > 0
	if u.unfinished != nil {
		o.Unfinished = hints.With(fmt.Errorf("the cluster may not be as %s describes it: %w", u.Dir, u.unfinished),
			"when you have fixed the cause, run "+u.Dir.Command("up"))
	}
	state, err := backups.GetState(ctx, u.Run, v)
	o.Tasks = slices.Concat(o.Tasks, removals, u.contradictions.Tasks(u.Dir), keys.Tasks(u.Run, v), listenerTasks(v), rootTokenTasks(v), v.ZoneTasks(u.Dir), state.Tasks)
	o.Tasks = v.WithGitTasks(o.Tasks, worktree.Tasks(ctx, u.Dir))
	return o, err
}

func rootTokenTasks(v clusterdir.View) []clusterdir.Task {
	if !slices.ContainsFunc(v.Nodes, func(n clusterdir.Node) bool { return n.Answers() && len(n.Status.RootTokens) > 0 }) {
		return nil
	}
	return []clusterdir.Task{{Text: "The cluster has a valid root token, which must be revoked.", Commands: []string{"imagebuild help revoke-root-token"}}}
}

// waitForHolders is the error of a run that cannot go on while servers are sealed.
func (u *up) waitForHolders(v clusterdir.View) error {
	return &clusterdir.Pending{Tasks: append(v.HolderTasks(u.Dir, u.Provider.Cluster()), u.againTask())}
}

func (u *up) againTask() clusterdir.Task {
	return clusterdir.Task{Text: "Then run this command again, to do the rest.", Commands: []string{u.commandForTheRest()}}
}

// checkUnsealed ends the run if a node of the directory waits for other holders.
func (u *up) checkUnsealed(v clusterdir.View) error {
	if awaitsHolders(v) {
		return u.waitForHolders(v)
	}
	return v.CheckNoneIsHeld(u.Dir)
}

func awaitsHolders(v clusterdir.View) bool {
	return slices.ContainsFunc(v.Select(v.Describes), clusterdir.Node.AwaitsHolders)
}

// commandForTheRest repeats the wishes that are still open.
func (u *up) commandForTheRest() string {
	var flags []string
	if u.Options.Update {
		flags = append(flags, "--update")
	}
	if len(u.Options.Replace) > 0 && !u.mayHaveReplaced {
		flags = append(flags, "--replace-machine", strings.Join(u.Options.Replace, ","))
	}
	return u.Dir.Command("up", flags...)
}
