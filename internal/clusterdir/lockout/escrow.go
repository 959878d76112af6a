package lockout

import (
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
)

// LaterKeys returns an escrow with keys that this copy lacks: that of a node, even if it has refused the client, or that of
// the archive which is to be restored.
func LaterKeys(r *clusterdir.Run, v clusterdir.View) (_ certificates.Escrow, found bool) {
	var escrows []certificates.Escrow
	for _, n := range v.Nodes {
		escrows = append(escrows, certificates.EscrowOf(n.Presented()...))
	}
	if r.Options.Restore != "" {
		escrows = append(escrows, escrowOfArchive(r.Dir, r.Options.Restore))
	}
	for _, e := range escrows {
		if keys.Lacks(r, e) {
			return e, true
		}
	}
	return certificates.Escrow{}, false
}

// escrowOfArchive leaves it to the restore to report what cannot be read.
func escrowOfArchive(dir clusterdir.Directory, path string) certificates.Escrow {
	record, _ := dir.Record()
	if newest, err := snapshot.NewestOf(path, record.Family()); err == nil {
		path = newest
	}
	content, _ := text.ReadFile(path + ".json")
	manifest, _ := snapshot.ParseManifest(content, filepath.Base(path))
	return manifest.Escrow
}
