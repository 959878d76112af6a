package clusterdir

import (
	"errors"
	"io/fs"
	"sync"

	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/cluster/leftout"
)

// RecordFile is the name of the [Record] in a directory.
const RecordFile = "up.state"

var recordFormat = stored.Format[Record]{Schema: "strongroom.up-state/v1", Identity: []string{"root_hash"}}

// Record is what up has last seen. It contains no secret and no setting, and a cluster that serves gives all of it back.
type Record struct {
	// ClusterID shows that the cluster exists, even while all its nodes are silent.
	ClusterID string `json:"cluster_id,omitempty"`
	// Seal is the [Cluster.Seal] of the last version of the directory that the nodes ran.
	Seal string `json:"seal,omitempty"`
	// Revision counts the versions of the directory that were applied to the cluster.
	Revision int   `json:"revision,omitempty"`
	Image    Image `json:"image,omitzero"`
	// Location serves people who cannot ask the platform.
	Location Location `json:"location,omitzero"`
	// Recoveries keeps the machines that a recovery has left out from being started or unsealed while the others are off.
	Recoveries leftout.Record `json:"recoveries,omitempty"`
}

// Record reads the record. It is zero if there is none.
func (d Directory) Record() (Record, error) {
	r, err := recordFormat.ReadFile(d.Path(RecordFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Record{}, stored.IfDamaged(err,
			"restore the file from version control; after a conflict, keep the version with the higher revision")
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
