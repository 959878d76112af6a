// Package backups takes, fetches, rehearses and restores the backups of a directory's cluster.
//
// The nodes remember the latest backup, copy and rehearsal, so every computer makes the same plan. The operations run in
// this process, which can ask for the passphrase of a person's key.
package backups

import (
	"context"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// CopiesDir is the name of the directory with the fetched archives. It is not committed.
const CopiesDir = "backups"

const (
	day = 24 * time.Hour
	// maxLate is by how much the nodes' timer and the upload may delay a backup.
	maxLate = time.Hour
	// maxUncopied lets a daily job fail once.
	maxUncopied    = 2 * day
	maxUnrehearsed = 30 * day
)

// State describes the backups of a cluster. A time is zero if no node knows of such an event.
type State struct {
	Taken time.Time
	// Rehearsed is also zero if the last rehearsal has failed.
	Rehearsed time.Time
	// StayedSealed means that the last rehearsal could not unseal its server.
	StayedSealed bool
	Tasks        []clusterdir.Task
}

// GetState reads only the view, so it works for every role.
func GetState(_ context.Context, r *clusterdir.Run, v clusterdir.View) (State, error) {
	k, err := learn(r, v)
	if err != nil {
		return State{}, err
	}
	s := State{Taken: k.taken.At, StayedSealed: k.rehearsed.Sealed}
	if !k.rehearsed.Failed {
		s.Rehearsed = k.rehearsed.At
	}
	if v.Serves() {
		s.Tasks = k.tasks(r.Dir)
	}
	return s, nil
}

// observedState is what all nodes know together.
type observedState struct {
	clusterID                 string // empty: the directory does not say
	taken, fetched, rehearsed operator.BackupEvent
	// settings are those of the active node, or of another one while its agent restarts. They are nil if no node
	// reports backups.
	settings *operator.BackupStatus
	active   clusterdir.Node
}

func learn(r *clusterdir.Run, v clusterdir.View) (observedState, error) {
	record, err := r.Dir.Record()
	k := observedState{clusterID: record.ClusterID}
	for _, n := range v.Select(reportsBackups) {
		reported := n.Status.Backups
		k.merge(&k.taken, reported.Taken)
		k.merge(&k.fetched, reported.Fetched)
		k.merge(&k.rehearsed, reported.Rehearsed)
		if n.IsActive() || k.settings == nil {
			k.settings = reported
			k.active = n
		}
	}
	return k, err
}

func reportsBackups(n clusterdir.Node) bool { return n.Answers() && n.Status.Backups != nil }

func (k observedState) isOwn(clusterID string) bool {
	return k.clusterID == "" || k.clusterID == clusterID
}

// merge keeps the later event. One from the future counts only if there is no other.
func (k observedState) merge(known *operator.BackupEvent, e operator.BackupEvent) {
	if e.At.IsZero() || !k.isOwn(e.ClusterID) {
		return
	}
	isCredible := snapshot.Supersedes(known.At, time.Time{})
	if !isCredible || snapshot.Supersedes(e.At, known.At) {
		*known = e
	}
}

// backupAge is measured by the clock that dates the backups.
func (k observedState) backupAge() time.Duration { return k.active.Status.Time.Sub(k.taken.At) }

func (k observedState) needsBackup() bool {
	every := time.Duration(k.settings.EverySeconds) * time.Second
	return k.backupAge().Abs() > every+maxLate
}

func (k observedState) needsCopy() bool {
	isOutdated := k.fetched.At.IsZero() || k.taken.At.Sub(k.fetched.At) > maxUncopied
	return isOutdated && !k.settings.InStore
}

func (k observedState) needsRehearsal() bool {
	return k.rehearsed.Failed || time.Since(k.rehearsed.At).Abs() > maxUnrehearsed
}

// awaitsTimer reports whether new machines have yet to look into their store, as after a rollout in a cloud.
func (k observedState) awaitsTimer() bool {
	status := k.active.Status
	justStarted := status.Gate != nil && status.Time.Sub(status.Gate.Time) < maxLate
	return k.settings.InStore && k.taken.At.IsZero() && justStarted && !k.settings.Failing
}

func (k observedState) tasks(dir clusterdir.Directory) []clusterdir.Task {
	if k.settings == nil || k.awaitsTimer() {
		return nil
	}
	var tasks []clusterdir.Task
	ask := func(text, command string) {
		tasks = append(tasks, clusterdir.Task{Text: text, Commands: []string{command}})
	}
	up := dir.Command("up")
	switch {
	case k.settings.Failing:
		ask("The last backup has failed for at least one sink.", "imagebuild node logs --node "+k.active.Host()+" hostcheck-snapshot")
	case k.taken.At.IsZero():
		ask("No node knows of a backup, so an admin should take one.", up)
	case k.needsBackup():
		ask(fmt.Sprintf("The last backup is %s old, so an admin should take another.", inWords(k.backupAge())), up)
	}
	if k.needsCopy() {
		which := "All backups"
		if !k.fetched.At.IsZero() {
			which += " since " + k.fetched.At.Format(time.DateOnly)
		}
		ask(which+" lie only on the nodes, and would be lost with them. An admin should fetch them daily, or add an object store.",
			fetchCommand(dir))
	}
	switch {
	case k.rehearsed.Failed:
		ask("The last rehearsal of a restore has FAILED, so the backups may be unusable. An admin should repeat it.", up)
	case k.needsRehearsal():
		ask(fmt.Sprintf("No restore was rehearsed in the last %s. An admin should do that, on Linux.", inWords(maxUnrehearsed)), up)
	}
	return tasks
}

func fetchCommand(dir clusterdir.Directory, flags ...string) string {
	return clusterdir.Quote(append([]string{"imagebuild", "snapshot", "fetch", string(dir)}, flags...)...)
}

func inWords(d time.Duration) string {
	switch {
	case d >= 2*day:
		return fmt.Sprintf("%d days", d/day)
	case d >= 2*time.Hour:
		return fmt.Sprintf("%d hours", d/time.Hour)
	}
	return page.Plural(int(max(d, 0)/time.Minute), "minute", "minutes")
}
