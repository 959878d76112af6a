package backups

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/credentials"
	"github.com/strongroom/strongroom/internal/clusterdir/stores"
	"github.com/strongroom/strongroom/internal/operate/backupfetch"
)

// This file finds the newest backup that is intact, because somebody has recently read all of it.

// readTime ends the reading of a file system or a store that hangs.
const readTime = 15 * time.Minute

func (s *search) chooseNewest(ctx context.Context) {
	var identities []age.Identity
	if s.run.IsAdmin() {
		identities, _ = credentials.ReadIdentities(s.run, clusterdir.BackupKey) // status checks all key files.
	}
	for _, o := range s.local.With(s.stored) {
		if o.Vanished && !o.InStore {
			s.vanishedHere = append(s.vanishedHere, o)
			continue
		}
		s.newest = s.try(ctx, o, identities)
		if s.newest != nil {
			break
		}
	}
	// A copy on this computer must not hide that everybody else would get a damaged one.
	hidesStored := s.newest != nil && !s.newest.InStore(s.run.Dir) && len(s.stored) > 0 && !s.stored[0].Taken.After(s.newest.Taken)
	if hidesStored {
		s.try(ctx, s.stored[0], nil)
	}
	s.checkManifests()
	s.checkStoredIsListed()
}

// checkManifests keeps an older backup from standing in for one whose manifest is damaged.
func (s *search) checkManifests() {
	var usable time.Time
	if s.newest != nil {
		usable = s.newest.Taken
	}
	if len(s.invalid) > 0 && snapshot.Supersedes(s.invalid[0].Taken, usable) {
		o := s.invalid[0]
		s.reject(fmt.Errorf("%s in %s cannot be used: %s", o.Archive, s.placeOf(o), o.InvalidManifest))
	}
}

// try returns nil for an archive that cannot be used.
func (s *search) try(ctx context.Context, o backupfetch.ArchiveRef, identities []age.Identity) *Copy {
	required, read, err := s.inspect(ctx, o, identities)
	if err != nil {
		s.reject(fmt.Errorf("%s in %s cannot be used: %w", o.Archive, s.placeOf(o), err))
		return nil
	}
	return &Copy{Archive: o.Archive, Place: s.placeOf(o), Taken: o.Taken, Read: read, Decrypted: len(identities) > 0,
		manifest: o.Manifest, required: required}
}

func (s *search) reject(reason error) {
	if s.rejected == nil {
		s.rejected = reason
	}
}

func (s *search) placeOf(o backupfetch.ArchiveRef) string {
	if o.InStore {
		return o.Place
	}
	return s.run.Dir.Path(CopiesDir)
}

// checkStoredIsListed finds a backup that has vanished together with its manifest.
func (s *search) checkStoredIsListed() {
	var listed time.Time
	if len(s.stored) > 0 {
		listed = s.stored[0].Taken
	}
	remembered := s.state.stored.At
	if s.hasStore() && s.unlisted == nil && snapshot.Supersedes(remembered, listed) {
		s.reject(fmt.Errorf("the backup of %s UTC was in the object store, but %w", remembered.UTC().Format(time.DateTime), snapshot.ErrVanished))
	}
}

// inspect returns which shares an archive requires, and when somebody has last read all of it. It fails if the archive is
// known to be damaged, or is not encrypted to the directory's key.
func (s *search) inspect(ctx context.Context, o backupfetch.ArchiveRef, identities []age.Identity) (_ raftdata.Keys, read time.Time, _ error) {
	hasKey := len(identities) > 0
	switch {
	case o.Vanished:
		return o.Keys, read, snapshot.ErrVanished
	case o.Bytes != o.Encrypted.Size:
		return o.Keys, read, fmt.Errorf("it is %d bytes, and its manifest states %d", o.Bytes, o.Encrypted.Size)
	case o.Reading.Damaged:
		return o.Keys, read, o.Reading.Err()
	case !hasKey && len(s.publicKeys()) == 0:
		return o.Keys, read, errors.New("the public half of the backup key is not known")
	case !hasKey && !slices.ContainsFunc(s.publicKeys(), o.IsEncryptedTo):
		return o.Keys, read, snapshot.ErrOtherKey
	case o.InStore && !s.run.IsAdmin(): // Only an admin may download it.
		return o.Keys, o.Reading.At, nil
	}
	ctx, cancel := context.WithTimeout(ctx, readTime)
	defer cancel()
	if !o.Reading.Spares(o.Bytes) {
		required, isRead, err := readWhole(ctx, o, identities)
		if isRead || err != nil {
			return required, time.Now().UTC().Truncate(time.Second), err
		}
	}
	archive := o.Open(ctx)
	defer archive.Close()
	required, err := o.Inspect(archive, identities, false)
	return required, o.Reading.At, err
}

// readWhole gives up on an archive that a store does not deliver within [stores.ReadTime].
func readWhole(ctx context.Context, o backupfetch.ArchiveRef, identities []age.Identity) (_ raftdata.Keys, isRead bool, _ error) {
	limit := readTime
	if o.InStore {
		limit = stores.ReadTime
	}
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	archive := o.Open(limited)
	defer archive.Close()
	required, err := o.Inspect(archive, identities, true)
	if err != nil && limited.Err() != nil {
		return required, false, nil
	}
	if o.InStore { // An assessment writes nothing into the directory.
		o.Note(ctx, err)
	}
	return required, true, err
}

// checkVanishedHere keeps an older copy from standing in for one that was deleted. With a store, the folder does not matter.
func (a *assessor) checkVanishedHere() {
	if len(a.vanishedHere) == 0 || a.hasStore() || !a.isRecent(a.Copy.Taken) {
		return
	}
	a.lacks(BackupGap, "the newest backup has vanished")
	a.askForBackup(fmt.Sprintf("%s has vanished from %s. Find out who has deleted it.", a.vanishedHere[0].Archive, a.run.Dir.Path(CopiesDir)))
}

// checkRead finds a backup that nobody has recently read to its end. One that is itself too old has another gap.
func (a *assessor) checkRead() {
	isRead := snapshot.Reading{At: a.Copy.Read}.IsRecent()
	if isRead || !a.isRecent(a.Copy.Taken) {
		return
	}
	a.lacks(BackupGap, "nobody has recently read all of the newest backup")
	unread := fmt.Sprintf("Nobody has read all of %s in %s in the last %s, or since it has changed.", a.Copy.Archive, a.Copy.Place, inWords(snapshot.ReadingLasts))
	a.askForBackup(unread)
	if !a.view.Serves() {
		a.Tasks = append(a.Tasks, clusterdir.Task{Text: unread + " A fetch reads it.",
			Commands: []string{a.run.Dir.Command("snapshot fetch", "--from-store", "--newest")}})
	}
}
