package clusterdir

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/cloud/objectstore"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
)

// This file tells a team's shared folder from the local folder that is left at its mount point while it is not mounted.
// The shared folder contains a marker, whose name is in the [Record].

const markerContent = "Strongroom recognises the team's shared folder by the name of this file. Move it together with the backups.\n"

// LinksBackups reports whether [BackupsDir] is a link. That includes a relative one, which no fresh clone could follow, but a
// copy beside the directory does.
func (d Directory) LinksBackups() bool {
	_, err := os.Readlink(d.Path(BackupsDir))
	return err == nil
}

// CheckBackups returns an error if [BackupsDir] is a link that does not lead to the team's folder. Nothing may then be written
// there, and nothing there counts.
func (d Directory) CheckBackups() error {
	link := d.Path(BackupsDir)
	target, err := os.Readlink(link)
	if err != nil {
		return nil
	}
	record, err := d.Record()
	if err != nil {
		return err
	}
	entries, err := os.ReadDir(link)
	if failure, isOfPath := errors.AsType[*fs.PathError](err); isOfPath {
		return hints.With(fmt.Errorf("%s is a link to the shared folder %s, which cannot be read: %w", link, target, failure.Err),
			"mount it, and let this account use it: see imagebuild help shared-folder")
	}
	marker := d.markerOf(record)
	isMarker := func(e fs.DirEntry) bool { return e.Name() == marker }
	isUnmarked := record.SharedFolder == ""
	hasNothingYet := record.ClusterID == ""
	switch {
	case slices.ContainsFunc(entries, isMarker):
		return nil
	case isUnmarked && (hasNothingYet || slices.ContainsFunc(entries, record.standsForMarker)):
		return nil
	}
	return hints.With(fmt.Errorf("%s is a link to the shared folder %s, which is not mounted: it lacks the file %s", link, target, marker),
		"mount it; if you have replaced or emptied that folder on purpose, see imagebuild help shared-folder")
}

// standsForMarker prefers the kept image, because a daily job that knew no marker may have filled the mount point with backups.
func (r Record) standsForMarker(e fs.DirEntry) bool {
	imageIsInStore := r.StoredImage != Image{}
	isBackup := snapshot.CheckName(e.Name()) == nil
	return strings.HasSuffix(e.Name(), snapshot.ImageSuffix) || (isBackup && imageIsInStore)
}

// markerOf derives the first name from a key, so that two admins choose the same one, and two directories do not.
func (d Directory) markerOf(record Record) string {
	key, _ := text.ReadFile(d.Path(SigningPublicKey)) // Other checks report a missing key.
	return cmp.Or(record.SharedFolder, "shared-folder."+DigestOfText(key)[:8])
}

// IsBackupsDir reports whether a path names [BackupsDir], or the folder to which that is a link.
func (d Directory) IsBackupsDir(path string) bool {
	named, _ := filepath.Abs(path)
	own, _ := filepath.Abs(d.Path(BackupsDir))
	if named == own || named == filepath.Clean(d.SharedBackups()) {
		return true
	}
	namedInfo, namedErr := os.Stat(named)
	ownInfo, ownErr := os.Stat(own)
	return namedErr == nil && ownErr == nil && os.SameFile(namedInfo, ownInfo)
}

// CheckBackupsAt is [Directory.CheckBackups] for a folder that a user has named, which may be any other one.
func (d Directory) CheckBackupsAt(folder string) error {
	if !d.IsBackupsDir(folder) {
		return nil
	}
	return d.CheckBackups()
}

// MarkBackups puts the marker into a shared folder that passes [Directory.CheckBackups] without one, and records it.
func (d Directory) MarkBackups(ctx context.Context) error {
	record, err := d.Record()
	if err != nil || record.SharedFolder != "" || !d.LinksBackups() {
		return err
	}
	if err := d.CheckBackups(); err != nil {
		return err
	}
	marker := d.markerOf(record)
	if err := objectstore.Put(ctx, snapshot.Copies(d.Path(BackupsDir)), marker, []byte(markerContent)); err != nil {
		return fmt.Errorf("mark the shared folder: %w", err)
	}
	return d.UpdateRecord(func(r *Record) { r.SharedFolder = marker })
}
