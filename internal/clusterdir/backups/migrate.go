package backups

import (
	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/node"
)

// recipientsIn stands in for keys/backup.pub, which a directory of release 0.4.0 lacks. block may be nil.
func recipientsIn(block *node.Snapshot) []string {
	if block == nil {
		return nil
	}
	return block.Recipients
}

// provesNothing recognises a rehearsal that a release up to 0.5.0 has passed, although the auto-unseal left the server sealed.
// Its key may have been gone. With the seal shamir, the holders' proofs show what such a rehearsal does not.
func (state *observedState) provesNothing(e operator.BackupEvent) bool {
	return state.hasAutoSeal && e.Sealed && !e.Failed
}
