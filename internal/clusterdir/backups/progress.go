package backups

import (
	"fmt"
	"os"

	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// ProgressFile exists from just before a restore initialises its node until the restored cluster serves.
const ProgressFile = clusterdir.KeysDir + "/restore.age"

// progress is what a restore cannot read from its node.
type progress struct {
	Archive string `json:"archive"`
	NodeID  string `json:"node_id"`
	// These belong to the temporary cluster. Digest identifies its data while it is sealed.
	UnsealKey string `json:"unseal_key,omitempty"`
	RootToken string `json:"root_token,omitempty"`
	Digest    string `json:"digest,omitempty"`
	// Restarted means that the server has started anew with the archive's data.
	Restarted bool `json:"restarted,omitempty"`

	content string // that was read
}

var progressFormat = stored.Format[progress]{Schema: "strongroom.restore-progress/v1", Secret: true}

// Restoring reports whether an interrupted restore must be finished first.
func Restoring(dir clusterdir.Directory) bool {
	_, err := os.Stat(dir.Path(ProgressFile))
	return err == nil
}

// AbandonRestore forgets a restore whose machine has been destroyed.
func AbandonRestore(dir clusterdir.Directory) error { return os.RemoveAll(dir.Path(ProgressFile)) }

func readProgress(r *clusterdir.Run) (progress, error) {
	var p progress
	if !Restoring(r.Dir) {
		return p, nil
	}
	content, err := r.Access.ReadSecret(ProgressFile)
	if err != nil {
		return p, err
	}
	p, err = progressFormat.Decode(content)
	if err != nil {
		return p, stored.IfDamaged(fmt.Errorf("read %s: %w", r.Dir.Path(ProgressFile), err), "delete it, and run the command again")
	}
	p.content = string(content)
	return p, nil
}

func (p progress) save(r *clusterdir.Run) error {
	content, err := progressFormat.Encode(p, []byte(p.content))
	if err != nil {
		return err
	}
	return r.Access.WriteSecret(ProgressFile, content)
}

// owns reports whether the restore has initialised a node. A reset gives a node a new id.
func (p progress) owns(n clusterdir.Node) bool { return n.Answers() && n.Status.NodeID == p.NodeID }
