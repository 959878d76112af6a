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
	"github.com/strongroom/strongroom/internal/platform"
)

// checkContradictions keeps a directory that contradicts itself from creating or destroying machines. It returns that as an
// error if there is no cluster to revive or to keep.
func (p *planner) checkContradictions() error {
	if err := p.due.Failed.Contradictions; err != nil {
		return err
	}
	p.machines.Warnings = append(p.machines.Warnings, p.due.Contradictions.Warnings()...)
	blocked := p.due.Contradictions.Blocked()
	mayHaveCluster := derived.HasStarted(p.record, p.view) || len(p.machines.PowerOn) > 0
	if blocked == nil || !mayHaveCluster {
		return blocked
	}
	p.machines.Blocked = errors.Join(blocked, p.machines.Blocked)
	p.machines.Repairs = false
	return nil
}

// checkDecryptionKeys keeps a new cluster from encrypting its backups and its disks' recovery keys to keys that nobody
// has. It only warns about a cluster that exists, which may need this run to stay up.
func (p *planner) checkDecryptionKeys() error {
	var missing []string
	for _, name := range []string{clusterdir.BackupKey, clusterdir.RecoveryKey} {
		if _, err := os.Stat(p.Dir.Path(name)); errors.Is(err, fs.ErrNotExist) {
			missing = append(missing, p.Dir.Path(name))
		}
	}
	if len(missing) == 0 {
		return nil
	}
	err := hints.With(fmt.Errorf("the directory lacks %s, so nobody could decrypt what the nodes encrypt for it", strings.Join(missing, " and ")),
		"get each file back from version control, or from another copy of the directory")
	if !derived.HasStarted(p.record, p.view) && len(p.machines.PowerOn) == 0 {
		return err
	}
	p.machines.Warnings = append(p.machines.Warnings, inOneLine(err))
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
	if relocator, keepsRecords := u.Provider.(platform.Relocator); keepsRecords {
		if err := relocator.RecordNames(u.Run, p.view); err != nil {
			return err
		}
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
