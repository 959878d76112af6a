package backups

import (
	"context"
	"errors"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/backupfetch"
)

// This file keeps the backups of a cluster apart from those of its copies, which have the same name and id.

// NewestIn returns the path of the newest backup of the directory's cluster in a folder.
func NewestIn(dir clusterdir.Directory, folder string) (string, error) {
	if err := dir.CheckBackupsAt(folder); err != nil {
		return "", err
	}
	record, err := dir.Record()
	if err != nil {
		return "", err
	}
	return snapshot.NewestOf(folder, record.Family())
}

// BeginRestore records that the directory no longer describes the lineage that it did. It precedes the first machine of a
// restore, so that even a copy which fails to start cannot delete the original's backups.
func BeginRestore(r *clusterdir.Run, v clusterdir.View) error {
	p, err := readProgress(r)
	if err != nil {
		return err
	}
	s := &restorer{Run: r, progress: p}
	if err := s.chooseArchive(v); err != nil {
		return err
	}
	return r.Dir.UpdateRecord(func(record *clusterdir.Record) { record.SetFamily(record.Family().Restoring(s.manifest.Lineage)) })
}

// checkLineage keeps a restore from choosing between lineages in silence. elsewhere are the offers of the stores and the nodes.
func (s *restorer) checkLineage(ctx context.Context, elsewhere backupfetch.Offers) error {
	record, err := s.Dir.Record()
	if err != nil {
		return err
	}
	here, _ := backupfetch.InSink(ctx, snapshot.File{Directory: s.Options.Restore}) // The choice of the archive has read it.
	offers := here.With(elsewhere).Select(func(o backupfetch.ArchiveRef) bool { return o.ClusterID == s.manifest.ClusterID })
	if doubt := offers.Candidates().Doubt(); record.Family() == nil && doubt != "" {
		return hints.With(errors.New(doubt), "get "+s.Dir.Path(clusterdir.RecordFile)+" from version control, or name the backup's file: see imagebuild help lineage")
	}
	if other := offers.PassedOver(record.Family(), s.manifest.Taken); other != "" {
		s.SayOnce("warning: " + other)
	}
	return nil
}

// owners returns the marks in the names of the backups that may count.
func (s *search) owners() []string {
	if s.state.family == nil {
		return nil
	}
	var owners []string
	for _, id := range append(slices.Clone(s.state.family.Ancestors), s.state.family.Own) {
		owners = append(owners, snapshot.Owner(s.clusterID(), id))
	}
	return owners
}

// clusterID asks the nodes if the directory has lost the id, because an earlier cluster may have had the same name.
func (s *search) clusterID() string {
	if s.state.clusterID == "" && s.view.Serves() {
		return s.state.taken.ClusterID
	}
	return s.state.clusterID
}

// selectOwn keeps the backups that count. An ancestor's do only while the cluster has none, and cannot take one.
func (s *search) selectOwn(local, stored backupfetch.Offers) {
	hasID := func(o backupfetch.ArchiveRef) bool {
		mayBeAny := s.state.clusterID == "" && !s.view.Serves()
		return o.InvalidManifest == "" && (mayBeAny || o.ClusterID == s.clusterID())
	}
	s.invalid = local.With(stored).Select(func(o backupfetch.ArchiveRef) bool {
		hasNamed := func(owner string) bool { return snapshot.NamedBy(owner, o.Archive) }
		return o.InvalidManifest != "" && slices.ContainsFunc(s.owners(), hasNamed)
	})
	s.related = local.With(stored).Select(hasID)
	counted := s.related.ChosenBy(s.state.family)
	if s.view.Serves() && !Restoring(s.run.Dir) {
		counted = counted.Select(func(o backupfetch.ArchiveRef) bool { return s.state.isOwn(o.Manifest) })
	}
	counts := func(o backupfetch.ArchiveRef) bool {
		return slices.ContainsFunc(counted, func(c backupfetch.ArchiveRef) bool { return c.Archive == o.Archive })
	}
	s.local = local.Select(counts)
	s.stored = stored.Select(counts)
}

// checkRecordedLineage finds a directory with which a restore would choose the backups of another lineage.
func (a *assessor) checkRecordedLineage() {
	recorded := a.state.recorded
	if recorded == nil || Restoring(a.run.Dir) || recorded.Own == a.state.family.Own {
		return
	}
	a.lacks(BackupGap, clusterdir.RecordFile+" names another lineage than the nodes")
	a.ask(a.run.Dir.Path(clusterdir.RecordFile)+" names another lineage than the nodes, so a restore would choose other backups than theirs. "+
		"Pull the directory. If somebody has committed the directory of a copy for tests, revert that commit. "+
		"Otherwise an admin must record the lineage, and commit.", a.run.Dir.Command("up"))
}

// newestOfSuccessors returns [Assessment.Latest].
func (s *search) newestOfSuccessors() *Copy {
	family := s.state.family
	for _, o := range s.related {
		if family == nil || o.Lineage == family.Own || (o.Lineage > family.Own && family.Excludes(o.Lineage)) {
			return &Copy{Archive: o.Archive, Place: s.placeOf(o), Taken: o.Taken}
		}
	}
	return nil
}

// preferredTo returns the offers that the restore would have chosen instead, had they been in its folder.
func (s *restorer) preferredTo(offers backupfetch.Offers) (backupfetch.Offers, error) {
	record, err := s.Dir.Record()
	withChosen := offers.With(backupfetch.Offers{{Manifest: s.manifest}})
	return withChosen.ChosenBy(record.Family()).Select(func(o backupfetch.ArchiveRef) bool {
		isOfLaterLineage := record.Family() != nil && o.Lineage != s.manifest.Lineage
		return isOfLaterLineage || snapshot.Supersedes(o.Taken, s.manifest.Taken)
	}), err
}
