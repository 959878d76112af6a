// Package backups takes, fetches, rehearses and restores the backups of a directory's cluster.
//
// The nodes remember the latest backup and rehearsal, but a copy counts only where it is seen. The operations run in
// this process, which can ask for the passphrase of a person's key.
package backups

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/shares"
	"github.com/strongroom/strongroom/internal/node/lineage"
	"github.com/strongroom/strongroom/internal/operate/backupfetch"
)

// CopiesDir is the name of the directory with the fetched archives. It is not committed.
const CopiesDir = clusterdir.BackupsDir

const (
	day = 24 * time.Hour
	// maxLate is by how much the nodes' timer and the upload may delay a backup.
	maxLate = time.Hour
	// maxUncopied lets a daily job fail once.
	maxUncopied    = 2 * day
	maxUnrehearsed = 30 * day
)

// State describes the backups of a cluster. A time is zero if no such event is known.
type State struct {
	Taken time.Time
	// Rehearsed is also zero if the last rehearsal has failed.
	Rehearsed time.Time
	// StayedSealed means that the last rehearsal could not unseal its server.
	StayedSealed    bool
	RehearsalFailed bool
	Tasks           []clusterdir.Task
}

// GetState returns what the nodes remember. Before it asks for anything, it looks into their sinks, as [Plan] does.
func GetState(ctx context.Context, r *clusterdir.Run, v clusterdir.View) (State, error) {
	state, err := observe(r, v)
	if err != nil || !v.Serves() {
		return state.summary(), err
	}
	if r.IsAdmin() && len(state.tasks(r.Dir)) > 0 {
		state.readSinks(ctx, v)
	}
	s := state.summary()
	s.Tasks = append(state.tasks(r.Dir), state.fetchTasks(r.Dir)...)
	if err := r.Dir.CheckBackups(); err != nil {
		s.Tasks = append(s.Tasks, mountTask(err))
	}
	return s, nil
}

// observedState is what all nodes know together.
type observedState struct {
	clusterID string // empty: the directory does not say
	// recorded is what the directory says, and family follows the nodes that serve. Both may be nil.
	recorded, family                  *lineage.Family
	hasAutoSeal                       bool
	taken, stored, fetched, rehearsed operator.BackupEvent
	// settings are those of the active node, or of another one while its agent restarts. They are nil if no node
	// reports backups.
	settings *operator.BackupStatus
	active   clusterdir.Node
}

func observe(r *clusterdir.Run, v clusterdir.View) (observedState, error) {
	record, err := r.Dir.Record()
	state := observedState{clusterID: record.ClusterID, hasAutoSeal: !r.Provider.Cluster().NeedsHolders}
	state.recorded = record.Family()
	state.family = record.FamilyIn(v)
	for _, n := range v.Select(reportsBackups) {
		reported := n.Status.Backups
		if state.hasLineage(reported.Lineage) {
			state.merge(&state.taken, reported.Taken)
			state.merge(&state.stored, reported.Stored)
		}
		state.merge(&state.fetched, reported.Fetched)
		state.mergeRehearsal(reported.Rehearsed)
		if n.IsActive() || state.settings == nil {
			state.settings = reported
			state.active = n
		}
	}
	return state, err
}

func reportsBackups(n clusterdir.Node) bool { return n.Answers() && n.Status.Backups != nil }

func (state observedState) hasID(clusterID string) bool {
	return state.clusterID == "" || state.clusterID == clusterID
}

func (state observedState) hasLineage(id lineage.ID) bool {
	return state.family == nil || state.family.Own == id
}

// isOwn reports whether the cluster itself has taken a backup, and neither an ancestor nor a copy.
func (state observedState) isOwn(m snapshot.Manifest) bool {
	return state.hasID(m.ClusterID) && state.hasLineage(m.Lineage)
}

// merge keeps the later event. One from the future counts only if there is no other.
func (state observedState) merge(known *operator.BackupEvent, e operator.BackupEvent) {
	if e.At.IsZero() || !state.hasID(e.ClusterID) {
		return
	}
	isCredible := snapshot.Supersedes(known.At, time.Time{})
	if !isCredible || snapshot.Supersedes(e.At, known.At) {
		*known = e
	}
}

func (state *observedState) mergeRehearsal(e operator.BackupEvent) {
	if !state.provesNothing(e) {
		state.merge(&state.rehearsed, e)
	}
}

// learn adds the archives in some places, and the rehearsals beside them.
func (state *observedState) learn(offers backupfetch.Offers) {
	for _, o := range slices.Backward(offers) {
		state.merge(&state.taken, operator.BackupEvent{At: o.Taken, ClusterID: o.ClusterID})
		if o.Rehearsal == nil || o.Rehearsal.SHA256 != o.Encrypted.SHA256 {
			continue
		}
		event := messages.EventOf(o.ClusterID, *o.Rehearsal)
		hidesFailure := event.Sealed && state.rehearsed.FailedWithKeys()
		if !hidesFailure {
			state.mergeRehearsal(event)
		}
	}
}

func (state observedState) summary() State {
	if state.rehearsed.Failed {
		return State{Taken: state.taken.At, RehearsalFailed: true}
	}
	return State{Taken: state.taken.At, Rehearsed: state.rehearsed.At, StayedSealed: state.rehearsed.Sealed}
}

// backupAge is measured by the clock that dates the backups.
func (state observedState) backupAge() time.Duration {
	return state.active.Status.Time.Sub(state.taken.At)
}

func (state observedState) needsBackup() bool {
	every := time.Duration(state.settings.EverySeconds) * time.Second
	return state.backupAge().Abs() > every+maxLate
}

func (state observedState) needsCopy() bool {
	isOutdated := state.fetched.At.IsZero() || state.taken.At.Sub(state.fetched.At) > maxUncopied
	return isOutdated && !state.settings.InStore
}

func (state observedState) needsRehearsal() bool {
	return state.rehearsed.Failed || time.Since(state.rehearsed.At).Abs() > maxUnrehearsed
}

// awaitsTimer reports whether new machines have yet to look into their store, as after a rollout in a cloud.
func (state observedState) awaitsTimer() bool {
	status := state.active.Status
	justStarted := status.Gate != nil && status.Time.Sub(status.Gate.Time) < maxLate
	return state.settings.InStore && state.taken.At.IsZero() && justStarted && !state.settings.Failing
}

func (state observedState) tasks(dir clusterdir.Directory) []clusterdir.Task {
	if state.settings == nil || state.awaitsTimer() {
		return nil
	}
	var tasks []clusterdir.Task
	ask := func(text string, commands ...string) {
		tasks = append(tasks, clusterdir.Task{Text: text, Commands: commands})
	}
	up := dir.Command("up")
	switch {
	case state.settings.Failing:
		ask("The last backup has failed for at least one sink. An admin must fix the cause, and take another.",
			dir.Command("node logs", "--node", state.active.Name, "hostcheck-snapshot"), dir.Command("snapshot take"))
	case state.taken.At.IsZero():
		ask("No node knows of a backup, so an admin should take one.", up)
	case state.needsBackup():
		ask(fmt.Sprintf("The last backup is %s old, so an admin should take another.", inWords(state.backupAge())), up)
	}
	switch {
	case state.rehearsed.FailedWithKeys() && !state.hasAutoSeal: // up has only one share.
		ask("The last restore test has FAILED, so the backups may be unusable. An admin must repeat it with enough shares, "+
			"and name the private key of each holder.",
			dir.Command("snapshot rehearse", "--share-dir", dir.Path(shares.Dir), "--share-identity", "KEY-FILE"))
	case state.rehearsed.FailedWithKeys():
		ask("The last restore test has FAILED, so the backups may be unusable. An admin must repeat it "+
			"with the seal's key: see imagebuild help restore-test", up)
	case state.rehearsed.Failed:
		ask("The last restore test has FAILED, so the backups may be unusable. An admin should repeat it.", up)
	case state.needsRehearsal():
		ask(fmt.Sprintf("No restore was tested in the last %s. An admin should do that, on Linux.", inWords(maxUnrehearsed)), up)
	}
	return tasks
}

func (state observedState) fetchTasks(dir clusterdir.Directory) []clusterdir.Task {
	if state.settings == nil || !state.needsCopy() {
		return nil
	}
	which := "All backups"
	if !state.fetched.At.IsZero() {
		which += " since " + state.fetched.At.Format(time.DateOnly)
	}
	return []clusterdir.Task{{
		Text:     which + " lie only on the nodes, and would be lost with them. An admin should fetch them daily, or add an object store.",
		Commands: []string{dir.Command("snapshot fetch")},
	}}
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
