package road

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"sync"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/strictjson"
	"github.com/strongroom/strongroom/internal/base/text"
)

// RecordFile is the name of the [Record] in a directory.
const RecordFile = "up.state"

const (
	recordSchema  = "strongroom.up-state/v1"
	maxRecordSize = 64 << 10
)

// Record is what up has last seen. It contains no secret and no setting, and a cluster that serves gives all of it back.
type Record struct {
	Schema string `json:"schema"`
	// ClusterID shows that the cluster exists, even while all its nodes are silent.
	ClusterID string `json:"cluster_id,omitempty"`
	// Seal is the [Cluster.Seal] of the last version of the directory that the nodes ran.
	Seal string `json:"seal,omitempty"`
	// Revision counts the versions of the directory that were applied to the cluster.
	Revision int   `json:"revision,omitempty"`
	Image    Image `json:"image,omitzero"`
	// Location serves people who cannot ask the platform.
	Location Location `json:"location,omitzero"`
}

// Record reads the record. It is zero if there is none.
func (d Directory) Record() (Record, error) {
	var r Record
	content, err := text.ReadFileUpTo(d.Path(RecordFile), maxRecordSize)
	if errors.Is(err, fs.ErrNotExist) {
		return r, nil
	}
	if err == nil {
		err = strictjson.Extensible(content, &r)
	}
	if err == nil && r.Schema != recordSchema {
		err = fmt.Errorf("its schema is %q instead of %q", r.Schema, recordSchema)
	}
	if err != nil {
		return Record{}, hints.With(fmt.Errorf("read %s: %w", d.Path(RecordFile), err),
			"restore the file from version control; after a conflict, keep the version with the higher revision")
	}
	return r, nil
}

var recording sync.Mutex

// Note changes the record.
func (d Directory) Note(change func(*Record)) error {
	recording.Lock()
	defer recording.Unlock()
	r, err := d.Record()
	if err != nil {
		return err
	}
	change(&r)
	r.Schema = recordSchema
	content, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	return atomicfile.WriteFile(d.Path(RecordFile), append(content, '\n'), 0o644, atomicfile.Durable)
}
