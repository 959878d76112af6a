package clusterdir

import (
	"errors"
	"fmt"
	"io/fs"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/cluster/leftout"
	"github.com/strongroom/strongroom/internal/node/lineage"
)

// RecordFile is the name of the [Record] in a directory.
const RecordFile = "up.state"

var recordFormat = stored.Format[Record]{Schema: "strongroom.up-state/v1", Identity: []string{"root_hash"}}

// Record is what up has last seen. It contains no secret and decides no setting, and a cluster that serves gives it back.
type Record struct {
	// ClusterID shows that the cluster exists, even while all its nodes are silent.
	ClusterID string `json:"cluster_id,omitempty"`
	// Lineage tells the cluster from its copies, which have the same id. Ancestors are those of [lineage.Family].
	Lineage   lineage.ID   `json:"lineage,omitempty"`
	Ancestors []lineage.ID `json:"ancestors,omitempty"`
	// Seal is the [Cluster.Seal] of the last version of the directory that the nodes ran.
	Seal string `json:"seal,omitempty"`
	// Revision counts the versions of the directory that were applied to the cluster.
	Revision int `json:"revision,omitempty"`
	// RevisionID lets up find that revision in the history of git.
	RevisionID string `json:"revision_id,omitempty"`
	Image      Image  `json:"image,omitzero"`
	// StoredImage is the image that an admin has last seen in an object store. It serves people who cannot look there.
	StoredImage Image `json:"stored_image,omitzero"`
	// Location serves people who cannot ask the platform.
	Location Location `json:"location,omitzero"`
	// Recoveries keeps the machines that a recovery has left out from being started or unsealed while the others are off.
	Recoveries leftout.Record `json:"recoveries,omitempty"`
	// Relocations are the addresses that a machine may have, by its MAC address, until its change of address has finished.
	Relocations map[string][]string `json:"relocations,omitempty"`
	// Restore is set from the beginning of a restore until up sees the whole cluster serve.
	Restore Restore `json:"restore,omitzero"`
	// Teardown is set from the first destruction of imagebuild destroy until the cluster is restored, or serves again.
	Teardown Teardown `json:"teardown,omitzero"`
	// Audit outlives the cluster, as its audit log does. The cluster gives back only the streams of its present machines.
	Audit AuditStreams `json:"audit,omitempty"`
	// AuditLosses are those that up has reported, so that status no longer has a task for them.
	AuditLosses AuditLosses `json:"audit_losses,omitzero"`
	// Removed are the ids of forgotten clusters whose machines are known to be gone, so that a restore of them is a real one.
	Removed []string `json:"removed,omitempty"`
	// SharedFolder is the name of the file by which [Directory.CheckBackups] recognises the team's folder of backups.
	SharedFolder string `json:"shared_folder,omitempty"`
	// Settings are those that were last applied, for the plans of people who cannot ask the cluster.
	Settings map[string][]string `json:"settings,omitempty"`
}

// Restore is a restore that has begun.
type Restore struct {
	Archive string    `json:"archive"` // the name of the file
	Time    time.Time `json:"time"`
}

// Teardown is a teardown that has begun.
type Teardown struct {
	Author string    `json:"author"`
	Time   time.Time `json:"time"`
	// Stopped means that the servers were stopped after the last backup, and that their audit logs are saved.
	Stopped bool `json:"stopped,omitempty"`
	// Finished means that no machine is left. The directory still describes the cluster, for a restore.
	Finished bool `json:"finished,omitempty"`
	// Unconfirmed means that no machine has stated its lineage, so the machines may have been those of a copy.
	Unconfirmed bool `json:"unconfirmed,omitempty"`
}

// HasBegun is also true for a teardown that has finished.
func (t Teardown) HasBegun() bool { return !t.Time.IsZero() }

// IsUnfinished reports whether a teardown was interrupted, or waits for a person.
func (t Teardown) IsUnfinished() bool { return t.HasBegun() && !t.Finished }

// Record reads the record. It is zero if there is none.
func (d Directory) Record() (Record, error) {
	content, err := text.ReadFile(d.Path(RecordFile))
	if errors.Is(err, fs.ErrNotExist) {
		return Record{}, nil
	}
	if err != nil {
		return Record{}, err
	}
	r, err := DecodeRecord(content)
	if err != nil {
		return Record{}, stored.IfDamaged(fmt.Errorf("read %s: %w", d.Path(RecordFile), err),
			"restore the file from version control; if the cluster serves, you can also delete it")
	}
	return r, nil
}

var recording sync.Mutex

// UpdateRecord changes the record.
func (d Directory) UpdateRecord(change func(*Record)) error {
	recording.Lock()
	defer recording.Unlock()
	r, err := d.Record()
	if err != nil {
		return err
	}
	change(&r)
	return recordFormat.WriteFile(d.Path(RecordFile), r, 0o644)
}
