package quorum

import (
	"fmt"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// SafeToDestroy decides whether the cluster may lose the member id for good, together with the holdings of its disk. Every
// removal, replacement, reset and retirement asks it through [Removal.Run]. The error is a [LossError] or an [UnsafeError].
//
// keep is the number of healthy members that must remain: the wanted size, or one less if a successor follows. It is 0
// if the caller does not know the wanted size. Unless it is 1, a healthy voter always leaves two others behind.
func (s State) SafeToDestroy(id string, keep int, holdings Holdings) error {
	if err := holdings.Check(); err != nil {
		return err
	}
	if err := s.SafeToRemove(id, false); err != nil {
		return err
	}
	leaving, _ := s.Find(id)
	if !leaving.Healthy {
		return nil // The cluster does without it already, and its replacement is the repair.
	}
	remaining := s.copiesWithout(id)
	if remaining < keep {
		return UnsafeError(fmt.Sprintf("the cluster cannot lose %s: %d healthy members must keep the data, and only %d would",
			id, keep, remaining))
	}
	wantsOneCopy := keep == 1
	if wantsOneCopy {
		return nil
	}
	return s.SafeToRemove(id, true) // Only three or more healthy voters tolerate a failure.
}

// copiesWithout counts the other members that have all the data. A member that waits for its vote may still lack some.
func (s State) copiesWithout(id string) int {
	copies := 0
	for _, m := range s.Members {
		hasCaughtUp := m.Voter || m.Spare()
		if m.ID != id && m.Healthy && hasCaughtUp {
			copies++
		}
	}
	return copies
}

// Holdings are what exists only on one machine's disk, because Raft does not replicate it.
type Holdings struct {
	ShareOwners []string  // the key holders who have not fetched their shares
	Backup      time.Time // of the disk's newest backup; zero: another place has its backups
	// UnsavedAudit says why the disk's audit entries could not be copied to another place; nil: they were, or it has none.
	UnsavedAudit error
}

// Check is the part of [State.SafeToDestroy] that also applies to a machine without a cluster. The error is a [LossError].
func (h Holdings) Check() error {
	if len(h.ShareOwners) == 0 && h.Backup.IsZero() && h.UnsavedAudit == nil {
		return nil
	}
	return &LossError{h}
}

// LossError says what would be lost with a disk. Only a person can end it, so waiting is of no use.
type LossError struct{ Holdings }

func (e *LossError) Error() string {
	if len(e.ShareOwners) > 0 {
		return "it keeps the key shares of " + strings.Join(e.ShareOwners, ", ") + ", which the cluster and its backups need"
	}
	if e.UnsavedAudit != nil {
		return "its audit entries cannot be saved: " + e.UnsavedAudit.Error()
	}
	return "it keeps the only copy of the backup from " + e.Backup.UTC().Format(time.RFC3339)
}

// ErrorHint is for package hints.
func (e *LossError) ErrorHint() string {
	if len(e.ShareOwners) > 0 {
		return "have their owners run imagebuild shares fetch, or move them to your computer with imagebuild shares discard"
	}
	if e.UnsavedAudit != nil {
		return hints.Of(e.UnsavedAudit)
	}
	return "copy its backups with imagebuild snapshot fetch"
}
