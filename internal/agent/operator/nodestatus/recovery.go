package nodestatus

import (
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator/backupapi"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/node"
)

// RecoveryEvidence returns the dates of what the node below root knows about a restore of its cluster. Without the
// operator's API it returns none, because nobody can tell the node of copies and proofs.
func RecoveryEvidence(root string, required raftdata.Keys) map[string]time.Time {
	if _, err := os.Stat(filepath.Join(root, node.OperatorDirectory, node.OperatorSettingsFile)); err != nil {
		return nil
	}
	memory := backupapi.Memory{Root: root}
	dates := map[string]time.Time{"backup": memory.LastCopy(), "rehearsal": memory.LastPass()}
	deposits, _ := keyshares.Deposits(root).List() // A damaged one is no evidence.
	if required.Shamir && len(deposits) > 0 {      // Only the holders of a directory deposit their shares.
		dates["shares"] = provenSince(keyshares.SetOf(deposits, required))
	}
	return dates
}

// provenSince returns the latest date since which enough holders have proven their shares, or zero.
func provenSince(set []keyshares.Copy) time.Time {
	set = slices.DeleteFunc(set, keyshares.Copy.IsTyped)
	slices.SortFunc(set, func(a, b keyshares.Copy) int { return b.Proven.Compare(a.Proven) })
	holders := map[string]bool{}
	for _, c := range set {
		holders[c.Owner()] = true
		if len(holders) == c.Threshold {
			return c.Proven
		}
	}
	return time.Time{}
}
