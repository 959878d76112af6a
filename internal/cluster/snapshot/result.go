package snapshot

import (
	"time"

	"github.com/strongroom/strongroom/internal/node/lineage"
)

// Result is the result of a run. The agent exports it as metrics.
type Result struct {
	At      time.Time    `json:"at"`                // when the run last made progress
	Active  bool         `json:"active"`            // this is the active node; otherwise there was nothing to do
	Began   time.Time    `json:"began,omitzero"`    // start of the snapshot, if one was due
	Seconds float64      `json:"seconds,omitempty"` // duration of the snapshot
	Error   string       `json:"error,omitempty"`   // why the run failed before it reached a sink
	Hint    string       `json:"hint,omitempty"`    // for Error
	Sinks   []SinkResult `json:"sinks,omitempty"`
	// ClusterID and Lineage are empty unless this is the active node.
	ClusterID string     `json:"cluster_id,omitempty"`
	Lineage   lineage.ID `json:"lineage,omitempty"`
}

// SinkResult describes the newest verified archive in one sink.
type SinkResult struct {
	Sink     string    `json:"sink"`
	Archive  string    `json:"archive,omitempty"`
	Taken    time.Time `json:"taken,omitzero"`
	Verified time.Time `json:"verified,omitzero"`
	Bytes    int64     `json:"bytes,omitempty"` // encrypted
	Removed  int       `json:"removed,omitempty"`
	Seal     string    `json:"seal,omitempty"`    // "shamir", "transit", …: seal type that a restore needs
	KeyID    string    `json:"key_id,omitempty"`  // key of the seal; empty with shamir
	Restored time.Time `json:"restored,omitzero"` // last successful restore test of an archive in this sink
	// RestoreError is why the last restore test failed; empty: it succeeded, or there was none.
	RestoreError string   `json:"restore_error,omitempty"`
	Error        string   `json:"error,omitempty"`   // of this run
	Warning      string   `json:"warning,omitempty"` // the backup itself succeeded
	Stored       bool     `json:"stored,omitempty"`  // this run has stored an archive
	Ignored      *Ignored `json:"ignored,omitempty"` // nil: the sink could not be listed
	pending      bool     // the run has no result for this sink yet
	// LastRehearsal is zero if this run has found none.
	LastRehearsal Rehearsal `json:"-"`
}

// Ignored counts the archives that carry the cluster's name, but are neither counted as its backups nor deleted.
type Ignored struct {
	OtherCluster int `json:"other_cluster"`           // their manifest contains another cluster id
	OtherLineage int `json:"other_lineage,omitempty"` // a copy of the cluster has taken them, or its original
	Unverified   int `json:"unverified"`              // they are damaged, or no readable manifest says which cluster wrote them
	WrongDate    int `json:"wrong_date"`              // they are dated in the future, or name and manifest disagree about the date
}

func (r *SinkResult) setArchive(m Manifest) {
	r.Archive, r.Taken, r.Verified, r.Bytes = m.Archive, m.Taken, m.Verified, m.Encrypted.Size
	r.Seal, r.KeyID = m.Content.Seal, m.Content.KeyID
}
