package backupapi

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/lineage"
)

// Memory keeps the latest events through reboots and changes of the leader, so that the status needs no sink.
type Memory struct {
	Root string // "/" on a node
}

// Each event has its own file, because different units write them.
const (
	takenFile     = "/var/lib/hostcheck/backups/taken.json"
	storedFile    = "/var/lib/hostcheck/backups/stored.json"
	fetchedFile   = "/var/lib/hostcheck/backups/fetched.json"
	rehearsedFile = "/var/lib/hostcheck/backups/rehearsed.json"
	maxEvent      = 4 << 10
)

var eventFormat = stored.Format[operator.BackupEvent]{Schema: "strongroom.backup-event/v1"}

// Status returns nil if node.hcl has no snapshot block.
func (m Memory) Status(block *node.Snapshot) *operator.BackupStatus {
	if block == nil {
		return nil
	}
	return &operator.BackupStatus{
		EverySeconds: int64(block.Every / time.Second),
		InStore:      slices.ContainsFunc(block.Sinks, func(s node.SnapshotSink) bool { return s.Type != "file" }),
		Lineage:      m.lineage(),
		Taken:        m.readBackup(takenFile),
		Stored:       m.readBackup(storedFile),
		Fetched:      m.read(fetchedFile),
		Rehearsed:    m.read(rehearsedFile),
		Failing:      m.lastRunFailed(),
	}
}

// LastCopy returns the date of the newest backup that the node has seen in an object store, or that an admin has fetched.
func (m Memory) LastCopy() time.Time {
	newest := m.read(fetchedFile).At
	r, _ := snapshot.ReadResult(filepath.Join(m.Root, snapshot.ResultPath)) // The agent logs the error.
	if r == nil {
		return newest
	}
	for _, s := range r.Sinks {
		if snapshot.IsStore(s.Sink) && s.Taken.After(newest) {
			newest = s.Taken
		}
	}
	return newest
}

// LastPass returns the date of the last rehearsal, or zero if it has failed or stayed sealed.
func (m Memory) LastPass() time.Time {
	last := m.read(rehearsedFile)
	if last.Failed || last.Sealed {
		return time.Time{}
	}
	return last.At
}

func (m Memory) lastRunFailed() bool {
	r, _ := snapshot.ReadResult(filepath.Join(m.Root, snapshot.ResultPath)) // The agent logs the error.
	if r == nil || !r.Active {
		return false
	}
	return slices.ContainsFunc(r.Sinks, func(s snapshot.SinkResult) bool { return s.Error != "" })
}

// NoteRun remembers what a run of hostcheck snapshot has stored or found.
func (m Memory) NoteRun(r snapshot.Result) error {
	var errs []error
	for _, sink := range r.Sinks {
		taken := operator.BackupEvent{At: sink.Taken, ClusterID: r.ClusterID, Lineage: r.Lineage}
		errs = append(errs, m.note(takenFile, taken), m.note(rehearsedFile, messages.EventOf(r.ClusterID, sink.LastRehearsal)))
		if snapshot.IsStore(sink.Sink) {
			errs = append(errs, m.note(storedFile, taken))
		}
	}
	return errors.Join(errs...)
}

func (m Memory) lineage() lineage.ID { return lineage.Read(filepath.Join(m.Root, lineage.Directory)) }

// readBackup returns no event for a backup from before the node has got its present lineage.
func (m Memory) readBackup(file string) operator.BackupEvent {
	e := m.read(file)
	if e.Lineage != m.lineage() {
		return operator.BackupEvent{}
	}
	return e
}

// read returns no event for a damaged file, which the next event replaces.
func (m Memory) read(file string) operator.BackupEvent {
	content, _ := text.ReadFileUpTo(filepath.Join(m.Root, file), maxEvent)
	e, _ := eventFormat.Decode(content)
	return e
}

func (m Memory) note(file string, e operator.BackupEvent) error {
	known := m.read(file)
	isOutdated := known.ClusterID == e.ClusterID && known.Lineage == e.Lineage && snapshot.Supersedes(known.At, e.At)
	hidesFailure := known.ClusterID == e.ClusterID && known.FailedWithKeys() && e.Sealed
	if e.At.IsZero() || e == known || isOutdated || hidesFailure {
		return nil
	}
	path := filepath.Join(m.Root, file)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return eventFormat.WriteFile(path, e, 0o600)
}
