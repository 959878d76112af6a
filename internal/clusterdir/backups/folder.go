package backups

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"strconv"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// This file keeps a shared folder usable for the whole team.

func copiesOf(dir clusterdir.Directory) snapshot.File { return snapshot.Copies(dir.Path(CopiesDir)) }

// PrepareFolder marks a shared folder, and opens this account's earlier files to the team. It leaves a folder that is not
// mounted to the steps that need it, because a repair of the cluster must go on without it.
func PrepareFolder(ctx context.Context, r *clusterdir.Run) {
	if !r.Dir.LinksBackups() || r.Dir.CheckBackups() != nil || !r.IsAdmin() {
		return
	}
	if closed := copiesOf(r.Dir).OpenToTeam(); len(closed) > 0 {
		r.SayOnce("warning: " + DescribeClosed(r.Dir.Path(CopiesDir), closed))
	}
	if err := r.Dir.MarkBackups(ctx); err != nil {
		r.SayOnce("warning: " + hints.Render(err))
	}
}

// DescribeClosed says who can open what is closed in a folder.
func DescribeClosed(folder string, closed []snapshot.Closed) string {
	owner := strconv.Itoa(closed[0].Owner)
	if account, err := user.LookupId(owner); err == nil {
		owner = account.Username
	}
	return fmt.Sprintf("The other accounts that may use %s cannot use %s there, such as %s. Its owner, the account %s, must fetch the "+
		"backups once with this release, which opens them: see imagebuild help shared-folder",
		folder, page.Plural(len(closed), "file or folder", "files and folders"), closed[0].Name, owner)
}

func mountTask(unmounted error) clusterdir.Task {
	return clusterdir.Task{Text: inOneLine(unmounted) + ". Remedy: " + hints.Of(unmounted)}
}

// dependsOnUnmounted reports whether the backups belong in a shared folder that this computer cannot see.
func (s *search) dependsOnUnmounted() bool { return s.unmounted != nil && !s.hasStore() }

// checkSharedFolder finds out whether this computer reaches the shared folder, and whether a colleague could read it.
func (a *assessor) checkSharedFolder() {
	dir := a.run.Dir
	if a.unmounted != nil {
		a.Tasks = append(a.Tasks, mountTask(a.unmounted))
		return
	}
	if !a.run.AsStranger || dir.SharedBackups() == "" {
		return
	}
	var task clusterdir.Task
	closed := copiesOf(dir).Closed()
	switch {
	case excludesOtherAdmins(dir):
		task.Text = fmt.Sprintf("Only its owner may use the shared folder %s. Give it a group of all admins, and the mode 2770: "+
			"see imagebuild help shared-folder", dir.SharedBackups())
	case len(closed) > 0:
		task.Text = DescribeClosed(dir.Path(CopiesDir), closed)
		task.Commands = []string{dir.Command("snapshot fetch")}
	default:
		return
	}
	a.Tasks = append(a.Tasks, task)
	if !a.hasStore() || a.unopened != nil {
		a.lacks(StoreGap, "other accounts cannot read all of the shared folder")
	}
}

func excludesOtherAdmins(dir clusterdir.Directory) bool {
	admins, _ := fs.Glob(os.DirFS(string(dir)), clusterdir.KeysDir+"/admins/*.pub") // The pattern is valid.
	info, err := os.Stat(dir.SharedBackups())
	return err == nil && len(admins) > 1 && info.Mode()&0o055 == 0
}
