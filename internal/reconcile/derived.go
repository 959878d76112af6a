package reconcile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
)

// compareDerived keeps a directory that contradicts itself from creating or destroying machines. It returns that as an
// error if there is no cluster to revive or to keep.
func (u *up) compareDerived(f *observedState) error {
	u.differences = f.due.Contradictions
	if err := f.due.Failed.Contradictions; err != nil {
		return err
	}
	f.machines.Warnings = append(f.machines.Warnings, u.differences.Warnings()...)
	blocked := u.differences.Blocked()
	mayHaveCluster := derived.HasStarted(f.record, f.view) || len(f.machines.PowerOn) > 0
	if blocked == nil || !mayHaveCluster {
		return blocked
	}
	f.machines.Blocked = errors.Join(blocked, f.machines.Blocked)
	f.machines.Repairs = false
	return nil
}

// checkDecryptionKeys keeps a new cluster from encrypting its backups and its disks' recovery keys to keys that nobody
// has. It only warns about a cluster that exists, which may need this run to stay up.
func (u *up) checkDecryptionKeys(f *observedState) error {
	var missing []string
	for _, name := range []string{clusterdir.BackupKey, clusterdir.RecoveryKey} {
		if _, err := os.Stat(u.Dir.Path(name)); errors.Is(err, fs.ErrNotExist) {
			missing = append(missing, u.Dir.Path(name))
		}
	}
	if len(missing) == 0 {
		return nil
	}
	err := hints.With(fmt.Errorf("the directory lacks %s, so nobody could decrypt what the nodes encrypt for it", strings.Join(missing, " and ")),
		"get each file back from version control, or from another copy of the directory")
	if !derived.HasStarted(f.record, f.view) && len(f.machines.PowerOn) == 0 {
		return err
	}
	f.machines.Warnings = append(f.machines.Warnings, inOneLine(err))
	return nil
}

func (u *up) restoreNodeNames() error {
	if !u.IsAdmin() {
		return nil
	}
	return derived.FactsOf(u.Run).RestoreNodeNames(u.Run, u.DryRun)
}

// updateDerivedFiles precedes the steps of a plan, which may have none.
func (u *up) updateDerivedFiles(p *plan) error {
	if !u.mayWrite() || p.blocked != nil {
		return nil
	}
	facts := derived.FactsOf(u.Run)
	if err := facts.UpdateNodeNames(u.Run); err != nil {
		return err
	}
	if err := derived.CopyPrometheusKey(u.Run); err != nil {
		u.Say("warning: " + hints.Render(err)) // Monitoring must not hold up a repair.
	}
	return facts.UpdateMonitoring(u.Run, p.privilege() == apply)
}
