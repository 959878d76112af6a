// Package worktree asks git whether a fresh clone of a cluster's directory would contain what this copy contains. It
// changes no repository. Only [FreshClone] asks a remote.
package worktree

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// tree is a directory within a work tree of git.
type tree struct {
	dir   clusterdir.Directory
	env   []string // further variables for git
	input string   // for git
}

// Tasks returns what publishes the changes on the present branch. A directory that is not kept in git has none, and a copy
// for tests must not be published.
func Tasks(ctx context.Context, dir clusterdir.Directory) []clusterdir.Task {
	if dir.IsCopy() {
		return []clusterdir.Task{dir.CopyTask()}
	}
	tasks, err := tree{dir: dir}.tasks(ctx)
	if err != nil {
		return []clusterdir.Task{{Text: fmt.Sprintf("Git cannot say whether the directory is committed: %v. Install or repair git.", err)}}
	}
	return tasks
}

// IsCommitted reports whether the directory is kept in git, and has no change that could be committed.
func IsCommitted(ctx context.Context, dir clusterdir.Directory) bool {
	t := tree{dir: dir}
	if kept, _ := t.isKeptInGit(ctx); !kept { // Tasks reports the error.
		return false
	}
	files, err := t.uncommitted(ctx)
	return err == nil && len(files) == 0
}

func (t tree) tasks(ctx context.Context) ([]clusterdir.Task, error) {
	if kept, err := t.isKeptInGit(ctx); !kept {
		return nil, err
	}
	files, err := t.uncommitted(ctx)
	if err != nil {
		return nil, err
	}
	return t.publish(ctx, files, t.compareUpstream(ctx)), nil
}

// publish returns at most one task.
func (t tree) publish(ctx context.Context, files []change, remote upstream) []clusterdir.Task {
	var task clusterdir.Task
	switch {
	case len(files) > 0:
		task.Text = fmt.Sprintf("A fresh clone would lack the changes to %s. Review and commit them.", abbreviate(namesOf(files)))
		task.Commands = t.commitCommands(files)
	case remote.isBehind:
		task.Text = "A fresh clone would have later changes than this copy. Pull them."
	case remote.isAhead:
		task.Text = "A fresh clone would lack commits of this copy. Push them."
	default:
		return nil
	}
	if remote.isBehind {
		task.Commands = append(task.Commands, remote.pull)
	}
	if remote.isAhead || (remote.push != "" && len(files) > 0) {
		task.Commands = append(task.Commands, remote.push)
	}
	return []clusterdir.Task{task}
}

// isKeptInGit is false for a directory that only happens to lie in the checkout of another project.
func (t tree) isKeptInGit(ctx context.Context) (bool, error) {
	own, err := realPath(string(t.dir))
	if err != nil {
		return false, err
	}
	switch topLevel(own) {
	case "":
		return false, nil
	case own:
		return true, nil
	}
	tracked, err := t.git(ctx, "ls-files")
	return tracked != "", err
}

func realPath(path string) (string, error) {
	absolute, err := filepath.Abs(path)
	if err != nil {
		return "", err
	}
	return filepath.EvalSymlinks(absolute)
}

// topLevel returns the nearest folder with a repository, or "".
func topLevel(folder string) string {
	for {
		if _, err := os.Lstat(filepath.Join(folder, ".git")); err == nil {
			return folder
		}
		parent := filepath.Dir(folder)
		if parent == folder {
			return ""
		}
		folder = parent
	}
}

// upstream says how this copy relates to a branch of its remote.
type upstream struct {
	push, pull        string // the commands; empty without a remote
	isAhead, isBehind bool
}

// compareUpstream goes by the last fetch.
func (t tree) compareUpstream(ctx context.Context) upstream {
	commits, err := t.git(ctx, "rev-list", "--left-right", "HEAD...@{upstream}", "--", ".")
	if err != nil {
		return t.compareRemotes(ctx)
	}
	return upstream{push: t.command("push"), pull: t.command("pull", "--no-rebase", "--no-edit"),
		isAhead: strings.Contains(commits, "<"), isBehind: strings.Contains(commits, ">")}
}

// compareRemotes is for a branch that tracks none, and for a detached HEAD.
func (t tree) compareRemotes(ctx context.Context) upstream {
	remote, _ := t.chooseRemote(ctx) // The caller has seen git work.
	if remote == "" {
		return upstream{}
	}
	unpushed, err := t.git(ctx, "rev-list", "HEAD", "--not", "--remotes", "--", ".")
	u := upstream{push: t.command("push", "--set-upstream", remote, "HEAD"), isAhead: err != nil || unpushed != ""}
	if t.line(ctx, "branch", "--show-current") == "" {
		u.push = t.command("push", remote, "HEAD:refs/heads/cluster-"+t.line(ctx, "rev-parse", "--short", "HEAD"))
	}
	return u
}

// Restore returns the command that brings back the last other version of a file, if git has one.
func Restore(ctx context.Context, dir clusterdir.Directory, name string) []string {
	t := tree{dir: dir}
	if kept, _ := t.isKeptInGit(ctx); !kept {
		return nil
	}
	present, _ := text.ReadFile(dir.Path(name)) // It may be missing.
	commits, _ := t.git(ctx, "rev-list", "--abbrev-commit", "--max-count=10", "HEAD", "--", name)
	for commit := range strings.FieldsSeq(commits) {
		earlier, err := t.git(ctx, "cat-file", "blob", commit+":./"+name)
		if err == nil && earlier != string(present) {
			return []string{t.command("checkout", commit, "--", name)}
		}
	}
	return nil
}

func (t tree) git(ctx context.Context, arguments ...string) (string, error) {
	process := exec.CommandContext(ctx, "git", append([]string{"--no-optional-locks"}, arguments...)...)
	process.Dir = string(t.dir)
	process.Env = slices.Concat(process.Environ(), withoutQuestions, t.env)
	process.Stdin = strings.NewReader(t.input)
	process.WaitDelay = time.Second // SSH may leave a shared connection behind, which keeps the pipes open.
	detach(process)
	out, err := process.Output()
	if failed, ok := errors.AsType[*exec.ExitError](err); ok {
		first, _, _ := strings.Cut(string(failed.Stderr), "\n")
		return "", errors.New(cmp.Or(strings.TrimSpace(first), failed.Error()))
	}
	if errors.Is(err, exec.ErrWaitDelay) {
		return string(out), nil
	}
	return string(out), err
}

// line returns the short answer of a command, or "" if it fails.
func (t tree) line(ctx context.Context, arguments ...string) string {
	out, _ := t.git(ctx, arguments...)
	return strings.TrimSpace(out)
}

func (t tree) command(arguments ...string) string {
	return hints.Quote(append([]string{"git", "-C", string(t.dir)}, arguments...)...)
}
