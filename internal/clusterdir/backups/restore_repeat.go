package backups

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node"
)

// This file tells the repeated command of an unfinished restore from a request to restore a cluster that serves.

// repeatTime is how long the command may be repeated although the key holders have completed the cluster since.
const repeatTime = 24 * time.Hour

func (s *restorer) record() error {
	begun := clusterdir.Restore{Archive: s.manifest.Archive, Time: time.Now().UTC()}
	return s.Dir.UpdateRecord(func(r *clusterdir.Record) {
		r.Restore = begun
		r.Teardown = clusterdir.Teardown{}
	})
}

func (s *restorer) recordAndRun(ctx context.Context) error {
	if err := s.record(); err != nil {
		return err
	}
	return s.run(ctx)
}

// ContinueRestore records a restore for which [Restore] has returned no step, because another copy may have begun it.
func ContinueRestore(r *clusterdir.Run) error {
	s := &restorer{Run: r}
	if err := s.chooseArchive(clusterdir.View{}); err != nil {
		return err
	}
	if err := s.record(); err != nil {
		return err
	}
	return os.RemoveAll(r.Dir.Path(ProgressFile))
}

// ClusterToRestore returns the id of the cluster whose backup the run names. It is empty if [Restore] fails.
func ClusterToRestore(r *clusterdir.Run) string {
	s := &restorer{Run: r}
	_ = s.chooseArchive(clusterdir.View{})
	return s.manifest.ClusterID
}

// AwaitsRestore reports whether only --restore can go on. A cluster that has grown was finished by another copy.
func AwaitsRestore(dir clusterdir.Directory, v clusterdir.View) bool {
	return Restoring(dir) && len(v.Members()) <= 1
}

// RestoreTask says how to finish a restore. It has a command if the archive lies in [CopiesDir].
func RestoreTask(dir clusterdir.Directory) clusterdir.Task {
	task := clusterdir.Task{Text: "A restore has not finished. An admin must repeat " + dir.Command("up", "--restore", "BACKUP") + " with the same backup."}
	record, _ := dir.Record() // The text is enough without it.
	archive := dir.Path(CopiesDir + "/" + record.Restore.Archive)
	if info, err := os.Stat(archive); err == nil && !info.IsDir() {
		task.Commands = []string{dir.Command("up", "--restore", archive)}
	}
	return task
}

// checkUnfinished returns an error unless the cluster that serves comes from an unfinished restore of the named archive.
func (s *restorer) checkUnfinished(ctx context.Context, v clusterdir.View) error {
	record, err := s.Dir.Record()
	if err != nil {
		return err
	}
	isIncomplete := len(v.Select(clusterdir.Node.IsVerified)) < s.Provider.Cluster().Size
	isRecent := time.Since(record.Restore.Time) < repeatTime
	switch {
	case s.isNamed(s.progress.Archive):
		return nil
	case s.isNamed(record.Restore.Archive) && (isIncomplete || isRecent):
		return nil
	case record.Restore.Archive == "" && s.runsOnRestoreMachine(ctx, v): // The copy that began the restore may be lost.
		return nil
	}
	problem := fmt.Errorf("the cluster %s serves, so up will not restore %s: it does not overwrite live data, and has changed nothing",
		s.Provider.Cluster().Name, s.manifest.Archive)
	return hints.With(problem, "to take the data back to the backup's time, see imagebuild help roll-back; "+
		"to keep the data and complete the cluster, run "+s.Dir.Command("up"))
}

// isNamed reports whether --restore names an archive or its directory, into which up may have copied a newer one since.
func (s *restorer) isNamed(archive string) bool {
	if archive == "" {
		return false
	}
	_, err := os.Stat(filepath.Join(s.Options.Restore, archive))
	return err == nil || archive == s.manifest.Archive
}

// runsOnRestoreMachine reports whether the only member still has the node.hcl that only a restore gives a machine.
func (s *restorer) runsOnRestoreMachine(ctx context.Context, v clusterdir.View) bool {
	if len(v.Members()) != 1 {
		return false
	}
	n := v.Select(clusterdir.Node.Serves)[0]
	hasConfigOf := func(r *clusterdir.Run) bool {
		wanted, err := s.Provider.NodeConfig(ctx, r, n)
		return err == nil && node.Digest(wanted) == n.Status.ConfigDigest
	}
	return hasConfigOf(s.Run) && !hasConfigOf(s.With(clusterdir.Options{}))
}
