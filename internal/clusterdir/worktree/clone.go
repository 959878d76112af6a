package worktree

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir"
)

// Clone is what somebody gets who clones the remote of a directory.
type Clone struct {
	// Dir is a temporary copy of the directory as the remote's default branch has it. It is empty if there is none.
	Dir clusterdir.Directory
	// Lack is a clause that says why there is none, or that it differs from this copy. Tasks end that. Both may be empty.
	Lack  string
	Tasks []clusterdir.Task
	// Unasked means that the remote may have the directory, but could not be asked.
	Unasked bool
	// RemoteFolder is set if the remote is a folder in this computer's file system.
	RemoteFolder string

	scratch  string
	checkout *checkout
}

// FreshClone asks the remote without any question to the user, and changes nothing in the repository. Call [Clone.Remove].
func FreshClone(ctx context.Context, dir clusterdir.Directory) *Clone {
	if dir.IsCopy() {
		return &Clone{Lack: "this is a copy for tests", Tasks: Tasks(ctx, dir)}
	}
	c := &Clone{}
	if err := c.make(ctx, tree{dir: dir}); err != nil {
		c.Dir = ""
		c.Unasked = true
		c.lacks("git cannot make a fresh clone", fmt.Sprintf("Git cannot make a fresh clone: %v. Install or repair git.", err))
	}
	return c
}

// Remove deletes the temporary files.
func (c *Clone) Remove() { os.RemoveAll(c.scratch) }

func (c *Clone) lacks(reason, remedy string, commands ...string) {
	c.Lack = reason
	c.Tasks = []clusterdir.Task{{Text: remedy, Commands: commands}}
}

const onlyHere = "the directory exists only on this computer"

func (c *Clone) make(ctx context.Context, t tree) error {
	const remedy = " Push it to a git repository on another computer: see imagebuild help recoverable"
	kept, err := t.isKeptInGit(ctx)
	if err != nil {
		return err
	}
	if !kept {
		c.lacks(onlyHere, fmt.Sprintf("%s is not in git, so its keys would be lost with this computer.%s", t.dir, remedy))
		return nil
	}
	own, err := realPath(string(t.dir))
	if err != nil {
		return err
	}
	top := topLevel(own)
	remote, err := t.chooseRemote(ctx)
	if err != nil {
		return err
	}
	folder := ""
	if remote != "" {
		folder = t.folderOfRemote(ctx, remote, top)
	}
	if remote == "" || (folder != "" && isBelow(top, folder)) {
		c.lacks(onlyHere, fmt.Sprintf("%s has no git remote outside itself, so its keys would be lost with this computer.%s", t.dir, remedy))
		return nil
	}
	c.RemoteFolder = folder

	c.scratch, err = os.MkdirTemp("", "strongroom-clone-")
	if err != nil {
		return err
	}
	t, err = t.withObjectsIn(ctx, filepath.Join(c.scratch, "objects"))
	if err != nil {
		return err
	}
	patience := askTime
	if folder != "" { // Only a busy computer delays its answer.
		patience = fetchTime
	}
	branch, err := t.askRemote(ctx, remote, patience)
	if err == nil && branch.commit != "" {
		err = t.fetch(ctx, branch)
	}
	if err != nil {
		c.Unasked = true
		c.lacks("the git remote "+remote+" cannot be asked", fmt.Sprintf("The git remote %s cannot be asked: %s. status types no password, "+
			"so this command must work without one, as it does with an SSH agent or a credential helper.", remote, strings.TrimSuffix(err.Error(), ".")),
			t.command("ls-remote", remote, "HEAD"))
		return nil
	}
	if branch.commit == "" {
		return c.askForBranch(ctx, t, branch)
	}
	if err := c.checkOut(ctx, t, branch, top, own); err != nil {
		return err
	}
	return c.compare(ctx, t, branch)
}

func (c *Clone) askForBranch(ctx context.Context, t tree, b defaultBranch) error {
	if b.hasOthers {
		c.lacks("the git remote "+b.remote+" has no default branch", "A fresh clone would be empty, because the default branch of "+b.remote+
			" does not exist. Make the directory's branch the default there, in the server's settings or with git symbolic-ref HEAD.")
		return nil
	}
	files, err := t.uncommitted(ctx)
	var commands []string
	if len(files) > 0 {
		commands = t.commitCommands(files)
	}
	c.lacks(onlyHere, "The git remote "+b.remote+" is empty. Commit the directory, and push it.",
		append(commands, t.command("push", "--set-upstream", b.remote, "HEAD"))...)
	return err
}

func (c *Clone) checkOut(ctx context.Context, t tree, b defaultBranch, top, own string) error {
	folder, err := filepath.Rel(top, own)
	if err != nil {
		return err
	}
	files := filepath.Join(c.scratch, "files")
	if err := os.Mkdir(files, 0o700); err != nil {
		return err
	}
	into, err := os.OpenRoot(files)
	if err != nil {
		return err
	}
	defer into.Close()
	c.checkout = &checkout{tree: t, commit: b.commit, top: top, folder: filepath.ToSlash(folder), into: into,
		done: map[string]bool{}, links: map[string]string{}}
	c.Dir = clusterdir.Directory(filepath.Join(files, folder))
	return c.checkout.run(ctx)
}

// compare goes by the files before it looks at the commits, because a merge may have squashed those.
func (c *Clone) compare(ctx context.Context, t tree, b defaultBranch) error {
	files, err := t.uncommitted(ctx)
	if err != nil {
		return err
	}
	isBranch := t.line(ctx, "rev-parse", "--abbrev-ref", "@{upstream}") == b.remote+"/"+b.name && t.line(ctx, "branch", "--show-current") == b.name
	u := upstream{push: t.command("push"), pull: t.command("pull", "--no-rebase", "--no-edit")}
	if !isBranch {
		u.push = t.command("push", b.remote, "HEAD:"+b.name)
		u.pull = t.command("pull", "--no-rebase", "--no-edit", b.remote, b.name)
	}
	if _, differs := t.git(ctx, slices.Concat([]string{"diff", "--quiet", b.commit, "HEAD", "--"}, t.withLink(described))...); differs != nil {
		commits, unborn := t.git(ctx, "rev-list", "--left-right", "--full-history", "HEAD..."+b.commit, "--", ".")
		u.isBehind = unborn != nil || strings.Contains(commits, ">")
		u.isAhead = strings.Contains(commits, "<") || !u.isBehind
	}
	c.Tasks = t.publish(ctx, files, u)
	if len(c.Tasks) == 0 {
		return nil
	}
	c.Lack = "a fresh clone differs from this copy"
	switch {
	case t.hasLostCommits(ctx, b):
		c.Lack = "the branch " + b.name + " of " + b.remote + " has lost commits"
		c.Tasks[0].Text = fmt.Sprintf("The branch %s of %s has lost commits that it had, as after a force push. Find out why. %s", b.name, b.remote, c.Tasks[0].Text)
	case (u.isAhead || len(files) > 0) && t.line(ctx, "branch", "--show-current") != b.name:
		c.Lack = "the changes of this copy are not merged into the branch " + b.name
		merge := fmt.Sprintf("A clone gets the branch %s, and this copy is on another. Merge its changes in a pull request, or with the commands below.", b.name)
		if len(files) > 0 {
			merge += " " + c.Tasks[0].Text
		}
		c.Tasks[0].Text = merge
	}
	return nil
}

// hasLostCommits reports whether the branch lacks changes of the directory that it had at the last fetch or push.
func (t tree) hasLostCommits(ctx context.Context, b defaultBranch) bool {
	return t.line(ctx, "rev-list", "--max-count=1", b.commit+"..refs/remotes/"+b.remote+"/"+b.name, "--", ".") != ""
}

// Explain returns the task for a failure that only the clone has, although git sees nothing to commit or to push.
func (c *Clone) Explain(failure string) clusterdir.Task {
	t := c.checkout.tree
	text := "A restore would fail in a fresh clone, where " + failure + "."
	if altered := c.checkout.altered(); len(altered) > 0 {
		return clusterdir.Task{Text: fmt.Sprintf("%s The remote has another content for %s. Commit the files as they are: "+
			"not as symbolic links, without a filter such as LFS or git-crypt, and without the marks assume-unchanged and skip-worktree.", text, abbreviate(altered)),
			Commands: []string{t.command("check-attr", "filter", "--", altered[0]), t.command("ls-files", "-v", "--", altered[0])}}
	}
	return clusterdir.Task{Text: text + " This copy uses a file that git ignores, or one outside the repository. Commit it, and encrypt it first if it is secret.",
		Commands: []string{t.command("status", "--short", "--ignored", ".")}}
}
