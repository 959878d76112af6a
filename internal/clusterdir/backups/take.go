package backups

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/backupfetch"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

const (
	pace = time.Second
	// electionTime is how long an earlier step may leave the cluster without an active node.
	electionTime = time.Minute
)

// BeforeChange returns the step that precedes a rollout or a removal. Those may erase the node that has the backup, so the
// step also copies it unless it is in an object store.
func BeforeChange(r *clusterdir.Run) clusterdir.Step {
	return clusterdir.Step{Title: "Take a backup before the change.", Do: func(ctx context.Context) error {
		err := withActiveNode(ctx, r, takeAndSecure)
		switch {
		case err == nil || ctx.Err() != nil:
			return err
		case r.Options.NoBackup:
			r.Say("Going on WITHOUT a new backup: " + hints.Render(err))
			return nil
		}
		return hints.With(err, "if this change is what repairs the backups, run "+r.RepeatWith("--no-backup"))
	}}
}

func takeAndSecure(ctx context.Context, r *clusterdir.Run, v clusterdir.View) error {
	sinks, err := takeIntoSinks(ctx, r, v)
	if err != nil {
		return err
	}
	isStore := func(s snapshot.SinkResult) bool { return snapshot.IsStore(s.Sink) }
	settings := v.Select(clusterdir.Node.IsActive)[0].Status.Backups
	switch {
	case settings == nil, slices.ContainsFunc(sinks, isStore):
		return nil
	case settings.InStore && !r.Options.NoBackup:
		return errors.New("no object store has the new backup")
	}
	return copyNewest(ctx, r, v)
}

// withActiveNode calls do with a new view that has an active node, unless the cluster takes no backups.
func withActiveNode(ctx context.Context, r *clusterdir.Run, do func(context.Context, *clusterdir.Run, clusterdir.View) error) error {
	var result error
	err := wait.Every(pace).For(electionTime).Retry(ctx, func() error {
		v, err := r.Observe(ctx)
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(v.Nodes, clusterdir.Node.IsActive) {
			return hints.With(errors.New("the cluster has no active node"), r.Dir.Command("status")+" says what to do")
		}
		result = do(ctx, r, v)
		if mayHaveSteppedDown(result) {
			return result
		}
		return nil
	})
	if err != nil {
		return err
	}
	if errors.Is(result, operator.ErrNoSnapshotBlock) {
		r.Say("This step is left out, because " + operator.ErrorOf(operator.ErrNoSnapshotBlock).Message + ".")
		return nil
	}
	return result
}

func mayHaveSteppedDown(err error) bool {
	return err != nil && operator.ErrorOf(err).Code == operator.Refused && !errors.Is(err, operator.ErrNoSnapshotBlock)
}

// take succeeds if at least one sink has the backup. The status shows the others.
func take(ctx context.Context, r *clusterdir.Run, v clusterdir.View) error {
	_, err := takeIntoSinks(ctx, r, v)
	return err
}

// takeIntoSinks returns the sinks that have the backup.
func takeIntoSinks(ctx context.Context, r *clusterdir.Run, v clusterdir.View) (sinks []snapshot.SinkResult, err error) {
	active := v.Select(clusterdir.Node.IsActive)[0]
	result, err := nodeclient.Call[snapshot.Result](ctx, active.Node, operator.Snapshot, nil, nodeclient.Options{})
	if err != nil {
		return nil, fmt.Errorf("take a backup on %s: %w", active.Name, err)
	}
	var failures []error
	for _, s := range result.Sinks {
		if !s.Stored || s.Error != "" {
			failures = append(failures, fmt.Errorf("%s has no new backup: %s", s.Sink, s.Error))
			continue
		}
		sinks = append(sinks, s)
		r.Say(fmt.Sprintf("%s has written %s to %s.", active.Name, s.Archive, s.Sink))
	}
	if len(failures) == len(result.Sinks) {
		return nil, errors.Join(failures...)
	}
	warn(r, errors.Join(failures...))
	return sinks, nil
}

func warn(r *clusterdir.Run, err error) {
	if err != nil {
		r.Say("Warning: " + hints.Render(err))
	}
}

func answering(v clusterdir.View) []*nodeclient.Node {
	return clusterdir.Clients(v.Select(clusterdir.Node.Answers))
}

// offers returns the cluster's own archives.
func (state observedState) offers(ctx context.Context, v clusterdir.View) (backupfetch.Offers, error) {
	offers, err := backupfetch.OnNodes(ctx, answering(v))
	return offers.Select(func(o backupfetch.ArchiveRef) bool { return state.isOwn(o.Manifest) }), err
}

func copyNewest(ctx context.Context, r *clusterdir.Run, v clusterdir.View) error {
	newest, err := fetchNewest(ctx, r, v)
	if err != nil {
		return err
	}
	warn(r, backupfetch.Report(ctx, answering(v), r.Dir.Path(CopiesDir), newest))
	if settings := v.Select(clusterdir.Node.IsActive)[0].Status.Backups; settings != nil && !settings.InStore {
		r.SayOnce("Later backups lie only on the nodes until you fetch them, so run this daily: " + r.Dir.Command("snapshot fetch"))
	}
	return nil
}

func fetchNewest(ctx context.Context, r *clusterdir.Run, v clusterdir.View) (snapshot.Manifest, error) {
	var none snapshot.Manifest
	if err := r.Dir.CheckBackups(); err != nil {
		return none, err
	}
	state, err := observe(r, v)
	if err != nil {
		return none, err
	}
	offers, unlisted := state.offers(ctx, v)
	if len(offers) == 0 && errors.Is(unlisted, operator.ErrNoSnapshotBlock) {
		return none, operator.ErrNoSnapshotBlock
	}
	fetched, err := offers.Newest().Fetch(ctx, r.Dir.Path(CopiesDir))
	if err != nil {
		warn(r, unlisted) // Another node's missing block must not excuse this failure.
		return none, err
	}
	warn(r, unlisted)
	for _, c := range backupfetch.New(fetched) {
		r.Say("Copied and verified " + copyPath(r.Dir, c.Manifest) + ".")
	}
	return fetched[0].Manifest, nil
}

func copyPath(dir clusterdir.Directory, m snapshot.Manifest) string {
	return dir.Path(CopiesDir + "/" + m.Archive)
}
