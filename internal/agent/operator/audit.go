package operator

import (
	"time"

	"github.com/strongroom/strongroom/internal/cluster/audittrail"
)

// These are the ages at which an entry that exists only on its node needs attention.
const (
	maxOnlyHereWithStore = 30 * time.Minute
	maxOnlyHere          = 48 * time.Hour // A daily job may fail once.
)

// AuditStatus describes the entries of the audit log that a node has sealed, or has yet to seal.
type AuditStatus struct {
	At time.Time `json:"at"` // when the node has last looked
	// Sealing is false without a snapshot block, whose recipients the pieces need.
	Sealing bool               `json:"sealing"`
	Heads   []audittrail.Piece `json:"heads,omitempty"` // the newest piece of each of the node's streams
	// OnlyHereSince is the time of the oldest entry that no store has, and that nobody has fetched.
	OnlyHereSince time.Time `json:"only_here_since,omitzero"`
	// LostAt is when a full partition has last made the node delete entries without a copy.
	LostAt time.Time    `json:"lost_at,omitzero"`
	Error  string       `json:"error,omitempty"` // why the last sealing has failed
	Stores []AuditStore `json:"stores,omitempty"`
}

// AuditStore is the state of a node's uploads to one object store.
type AuditStore struct {
	Name         string    `json:"name"`
	Waiting      int       `json:"waiting,omitempty"` // pieces
	WaitingSince time.Time `json:"waiting_since,omitzero"`
	Error        string    `json:"error,omitempty"`
}

// IsOverdue reports whether an entry has existed only on the node for too long, by the node's clock.
func (a AuditStatus) IsOverdue(now time.Time) bool {
	limit := maxOnlyHere
	if len(a.Stores) > 0 {
		limit = maxOnlyHereWithStore
	}
	return !a.OnlyHereSince.IsZero() && now.Sub(a.OnlyHereSince) > limit
}

// IsStale reports whether the service that seals the entries has stopped working.
func (a AuditStatus) IsStale(now time.Time) bool { return now.Sub(a.At) > maxOnlyHereWithStore }

// CompleteStore returns the name of an object store that has got all pieces, or "".
func (a AuditStatus) CompleteStore() string {
	for _, store := range a.Stores {
		if store.Waiting == 0 {
			return store.Name
		}
	}
	return ""
}
