package backups

import (
	"errors"
	"fmt"
	"os"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/stores"
)

// checkPlace finds out why the backups would be out of a stranger's reach, which a copy on this computer hides.
func (a *assessor) checkPlace() {
	if !a.run.AsStranger {
		return
	}
	dir := a.run.Dir
	hasRecentCopy := a.Copy != nil && a.isRecent(a.Copy.Taken)
	isShared := dir.SharedBackups() != ""
	if _, err := os.Stat(dir.SharedBackups()); isShared && err != nil {
		a.Tasks = append(a.Tasks, clusterdir.Task{Text: fmt.Sprintf("%s is a link to a shared folder, which this computer must mount: %v.", dir.Path(CopiesDir), err)})
	}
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
