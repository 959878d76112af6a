package backups

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/stores"
	"github.com/strongroom/strongroom/internal/operate/backupfetch"
)

// checkPlace finds out why the backups would be out of a stranger's reach, which a copy on this computer hides.
func (a *assessor) checkPlace() {
	if !a.run.AsStranger {
		return
	}
	dir := a.run.Dir
	hasRecentCopy := a.Copy != nil && a.isRecent(a.Copy.Taken)
	isShared := dir.SharedBackups() != ""
	switch {
	case a.unopened != nil && !(isShared && hasRecentCopy):
		if hasRecentCopy { // Otherwise checkCopy has said it.
			a.lacks(StoreGap, "a fresh clone cannot list the object store ("+inOneLine(a.unopened)+")")
		}
		a.Tasks = append(a.Tasks, a.storeTask())
	case isShared || !hasRecentCopy:
	case !a.hasStore():
		a.lacks(StoreGap, "the backups lie only on this computer")
		a.Tasks = append(a.Tasks, clusterdir.Task{Text: fmt.Sprintf("No clone contains %s, so a restore depends on this computer. An admin must add an "+
			"object store, or make that folder a link to a shared one: see imagebuild help shared-folder", dir.Path(CopiesDir))})
	case a.unlisted == nil && (len(a.stored) == 0 || !a.isRecent(a.stored[0].Taken)): // checkNextBackup has the remedy.
		a.lacks(StoreGap, "only this computer has a recent backup")
	}
}

// checkVersions finds a bucket whose backups one node could destroy. A cloud's module creates its bucket with versions.
func (a *assessor) checkVersions(ctx context.Context) {
	hasListedStore := a.run.AsStranger && a.run.IsAdmin() && a.unopened == nil && len(a.stored) > 0
	isAlsoShared := a.run.Dir.SharedBackups() != "" && len(a.local) > 0 && a.isRecent(a.local[0].Taken)
	if !hasListedStore || isAlsoShared {
		return
	}
	places, _ := UsersStores(ctx, a.run) // The search has just opened them.
	ctx, cancel := context.WithTimeout(ctx, listTime)
	defer cancel()
	var findings []string
	for _, place := range places {
		offers := a.stored.Select(func(o backupfetch.ArchiveRef) bool { return o.Place == place.Name() && !o.Vanished })
		if len(offers) == 0 {
			continue
		}
		keepsVersions, err := stores.KeepsVersions(ctx, place, offers[0].Archive)
		switch {
		case err != nil:
			findings = append(findings, fmt.Sprintf("%s does not say whether it keeps versions (%s)", place.Name(), inOneLine(err)))
		case keepsVersions:
			return
		default:
			findings = append(findings, place.Name()+" keeps no versions, and has no Object Lock")
		}
	}
	if len(findings) > 0 {
		a.ask("One node's key could DELETE EVERY BACKUP and the audit log for good, because "+strings.Join(findings, ", and ")+
			". An admin must enable versioning or Object Lock for the bucket, and take a backup, or else fetch the backups into a shared folder "+
			"every day: see imagebuild help backup-stores", a.run.Dir.Command("snapshot take"))
	}
}

func (a *assessor) storeTask() clusterdir.Task {
	_, inCloud := a.run.Provider.(stores.CloudProvider)
	access, secret := stores.KeyFiles(a.run)
	problem := "A fresh clone cannot list the object store: " + inOneLine(a.unopened) + "."
	switch {
	case errors.Is(a.unopened, stores.ErrNone):
		return clusterdir.Task{Text: "The nodes write their backups to an object store that the directory does not name, so no clone finds them. " +
			"An admin must put the sink back, or apply its removal.", Commands: []string{a.run.Dir.Command("up")}}
	case inCloud:
		return clusterdir.Task{Text: problem + " An admin must fix their login at the cloud, or its permissions: see imagebuild help backup-permissions"}
	}
	return clusterdir.Task{Commands: stores.ReplaceKeyCommands(a.run), Text: fmt.Sprintf("%s It has only the key in %s and %s, and none of your environment. "+
		"If that key is missing or revoked, an admin must pass the id and then the secret of a valid one to age. "+
		"If the store admits only the nodes, see imagebuild help shared-folder", problem, access, secret)}
}
