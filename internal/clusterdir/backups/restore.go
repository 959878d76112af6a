package backups

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/credentials"
	"github.com/strongroom/strongroom/internal/clusterdir/shares"
	"github.com/strongroom/strongroom/internal/clusterdir/stores"
	"github.com/strongroom/strongroom/internal/operate/backupfetch"
)

// restorer is one restore of one archive.
type restorer struct {
	*clusterdir.Run
	progress progress
	path     string
	manifest snapshot.Manifest
	// choseNewest means that the user has named a directory, and so wants the newest archive that there is.
	choseNewest bool
	old         clusterdir.View // the nodes before the restore, whose disks may have backups
}

// Restore returns the step that takes one new node to the cluster of the archive in [clusterdir.Options.Restore]. It returns none if
// an unfinished restore has got that far, and fails if that cluster serves for any other reason.
func Restore(ctx context.Context, r *clusterdir.Run, v clusterdir.View) ([]clusterdir.Step, error) {
	p, err := readProgress(r)
	if err != nil {
		return nil, err
	}
	s := &restorer{Run: r, progress: p}
	if err := s.chooseArchive(v); err != nil {
		return nil, err
	}
	if err := checkCluster(r, s.manifest, s.path); err != nil {
		return nil, err
	}
	serves, err := s.clusterServes(ctx, v)
	if err != nil {
		return nil, err
	}
	if serves {
		return nil, s.checkUnfinished(ctx, v)
	}
	if err := s.checkEmpty(ctx, v); err != nil {
		return nil, err
	}
	s.old = v
	recalls, err := shares.Read(r, v).PlanRecalls(s.manifest.Keys)
	if err != nil {
		return nil, err
	}
	return append(recalls, clusterdir.Step{Title: s.title(v), Check: s.check, Do: s.recordAndRun}), nil
}

func (s *restorer) title(v clusterdir.View) string {
	verb := "Restore"
	if slices.ContainsFunc(v.Nodes, s.progress.owns) {
		verb = "Finish the restore of"
	}
	m := s.manifest
	title := fmt.Sprintf("%s %s, which is %s old, on the new machine. What was written after %s UTC is lost.",
		verb, m.Archive, inWords(time.Since(m.Taken)), m.Taken.UTC().Format(time.DateTime))
	if s.Provider.Cluster().NeedsHolders {
		title += " That machine gets your key share."
	}
	return title
}

func (s *restorer) chooseArchive(v clusterdir.View) error {
	whereFrom := "name a backup with its manifest; " + s.Dir.Command("snapshot fetch", "--from-store") + " gets them from an object store"
	s.path = s.Options.Restore
	info, err := os.Stat(s.path)
	begun := slices.ContainsFunc(v.Nodes, s.progress.owns)
	switch {
	case err != nil || !info.IsDir():
	case begun:
		s.path = filepath.Join(s.path, s.progress.Archive)
	default:
		s.choseNewest = true
		s.path, err = NewestIn(s.Dir, s.path)
	}
	if err != nil {
		return hints.With(fmt.Errorf("--restore: %w", err), whereFrom)
	}
	s.manifest, err = readManifest(s.path)
	if err != nil {
		return hints.With(err, whereFrom)
	}
	return nil
}

func readManifest(archive string) (snapshot.Manifest, error) {
	content, err := text.ReadFile(archive + ".json")
	if err != nil {
		return snapshot.Manifest{}, fmt.Errorf("read the backup's manifest: %w", err)
	}
	return snapshot.ParseManifest(content, filepath.Base(archive))
}

func (s *restorer) clusterServes(ctx context.Context, v clusterdir.View) (bool, error) {
	serving := v.Select(clusterdir.Node.Serves)
	if len(serving) == 0 {
		return false, nil
	}
	hasGrown := len(serving) > 1 || len(v.Members()) > 1
	if s.progress.owns(serving[0]) && !hasGrown {
		return false, nil
	}
	t, err := newTarget(serving[0])
	if err != nil {
		return false, err
	}
	seal, err := t.seal(ctx)
	return seal.ClusterID == s.manifest.ClusterID, err
}

// checkEmpty refuses a cluster of which anything is left. Its data is at least as new as any archive.
func (s *restorer) checkEmpty(ctx context.Context, v clusterdir.View) error {
	var keepers []clusterdir.Node
	for _, n := range v.Select(clusterdir.Node.Answers) {
		switch {
		case n.Is(operator.ServerUninitialized):
		case s.progress.owns(n) && s.progress.Archive != s.manifest.Archive:
			return hints.With(fmt.Errorf("the restore of %s on %s has not finished", s.progress.Archive, n.Name),
				"name that backup again; to give it up, run "+s.resetCommand(n))
		case !s.progress.owns(n) && s.mayHaveData(ctx, n):
			keepers = append(keepers, n)
		}
	}
	if len(keepers) == 0 {
		return nil
	}
	return hints.With(fmt.Errorf("nothing is restored, because there is still data on %s", clusterdir.List(keepers)),
		"bring that data back with "+s.Dir.Command("up")+" or "+s.Dir.Command("node recover")+
			"; to continue a restore from another computer, copy "+
			ProgressFile+" from there; to destroy the data, run "+s.resetCommand(keepers[0]))
}

func (s *restorer) resetCommand(n clusterdir.Node) string {
	return s.Dir.Command("node reset", "--abandon", "--node", n.Name)
}

func (s *restorer) mayHaveData(ctx context.Context, n clusterdir.Node) bool {
	if !n.Is(operator.ServerDown) && !n.Is(operator.ServerUnknown) {
		return true
	}
	data, err := raftData(ctx, n)
	if err != nil { // Its disk may be broken, or only locked.
		return !slices.Contains(s.Options.Replace, n.Name)
	}
	return data.Last.Index > 0
}

// check warns of the gaps that do not stop a restore.
func (s *restorer) check(ctx context.Context) error {
	if err := s.checkArchive(ctx); err != nil {
		return err
	}
	backup := &Copy{Archive: s.path, manifest: s.manifest, required: s.manifest.Keys}
	prepared := Prepare(ctx, s.Run, s.old, backup, shares.Read(s.Run, s.old))
	if prepared.Refusal != nil {
		return prepared.Refusal
	}
	for _, gap := range prepared.Gaps {
		s.SayOnce("warning: " + gap.Reason)
	}
	return nil
}

// checkArchive decrypts and verifies the whole archive.
func (s *restorer) checkArchive(ctx context.Context) error {
	identities, err := credentials.ReadIdentities(s.Run, clusterdir.BackupKey)
	if err != nil {
		return err
	}
	if _, err := snapshot.CheckFile(s.path, identities); err != nil {
		return hints.With(err, "fetch the backup again, or name an earlier one")
	}
	if !s.choseNewest {
		return nil
	}
	return s.checkNewest(ctx)
}

// checkNewest keeps an old copy on this computer from being restored while an object store or a node has a newer archive.
func (s *restorer) checkNewest(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	offers, err := InStores(ctx, s.Run)
	if err != nil && !errors.Is(err, stores.ErrNone) {
		warn(s.Run, fmt.Errorf("an object store may have newer backups, but cannot be asked: %w", err))
	}
	onDisks, _ := backupfetch.OnNodes(ctx, clusterdir.Clients(s.old.Select(KeepsBackups))) // A broken node must not prevent the restore.
	offers = offers.With(onDisks).Select(func(o backupfetch.ArchiveRef) bool { return o.ClusterID == s.manifest.ClusterID })
	if err := s.checkLineage(ctx, offers); err != nil {
		return err
	}
	newer, err := s.preferredTo(offers)
	if err != nil {
		return err
	}
	if len(newer) == 0 {
		return nil
	}
	fetch := s.Dir.Command("snapshot fetch", "--newest")
	if newer[0].InStore {
		fetch = s.Dir.Command("snapshot fetch", "--from-store", "--newest")
	}
	return hints.With(fmt.Errorf("%s has %s, which is newer than all backups in %s", newer[0].Place, newer[0].Archive, s.Options.Restore),
		"get it with "+fetch+"; to restore an older backup, name its file")
}
