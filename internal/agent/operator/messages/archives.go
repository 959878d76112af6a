package messages

import (
	"errors"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
)

// StoredArchive is an item of [operator.Archives].
type StoredArchive struct {
	Sink string `json:"sink"`
	snapshot.Listed
}

// Sinks is the result of [operator.Archives].
type Sinks struct {
	Problems []string `json:"problems,omitempty"` // one for each sink whose list is incomplete
}

// DownloadParameters are those of [operator.Download].
type DownloadParameters struct {
	Sink    string `json:"sink"`
	Archive string `json:"archive"`
}

// Validate admits only the name of an archive, so that no other file or object can be read.
func (p DownloadParameters) Validate() error { return snapshot.CheckName(p.Archive) }

// Downloaded is the result of [operator.Download].
type Downloaded struct {
	Found bool `json:"found"`
}

// RecordParameters are those of [operator.Record].
type RecordParameters struct {
	ClusterID string `json:"cluster_id"`
	// Fetched is the date of the newest archive of which the client has a verified copy.
	Fetched   time.Time           `json:"fetched,omitzero"`
	Rehearsal *snapshot.Rehearsal `json:"rehearsal,omitempty"`
}

// Validate checks the parameters.
func (p RecordParameters) Validate() error {
	r := p.Rehearsal
	switch {
	case !names.IsName(p.ClusterID):
		return errors.New("the cluster's id is missing or invalid")
	case r == nil:
		return nil
	case r.Schema != snapshot.RehearsalSchema || r.At.IsZero():
		return errors.New("the rehearsal needs a time, and the schema " + snapshot.RehearsalSchema)
	}
	return snapshot.CheckName(r.Archive)
}

// EventOf summarizes a rehearsal for a node's status.
func EventOf(clusterID string, r snapshot.Rehearsal) operator.BackupEvent {
	return operator.BackupEvent{At: r.At, ClusterID: clusterID, Failed: r.Error != "", Sealed: r.Sealed != ""}
}
