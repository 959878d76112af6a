package worktree

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// How long a remote may take to name its default branch, and to send what this copy lacks.
const (
	askTime   = 10 * time.Second
	fetchTime = time.Minute
)

// withoutQuestions keeps git, its credential helpers and SSH from asking in a terminal or a window.
var withoutQuestions = []string{"GIT_TERMINAL_PROMPT=0", "GIT_ASKPASS=", "GCM_INTERACTIVE=never", "SSH_ASKPASS_REQUIRE=never"}

// defaultBranch is what a fresh clone checks out.
type defaultBranch struct {
	remote, name string
	commit       string // empty: the remote has no such branch
	// hasOthers is set with an empty commit, if the remote has any branch.
	hasOthers bool
}

// chooseRemote prefers origin, and then the remote of the present branch. It returns "" if there is none.
func (t tree) chooseRemote(ctx context.Context) (string, error) {
	listed, err := t.git(ctx, "remote")
	remotes := strings.Fields(listed)
	switch {
	case len(remotes) == 0:
		return "", err
	case slices.Contains(remotes, "origin"):
		return "origin", nil
	}
	tracked := t.line(ctx, "config", "branch."+t.line(ctx, "branch", "--show-current")+".remote")
	return remotes[max(0, slices.Index(remotes, tracked))], nil
}

// folderOfRemote returns the path of a remote that git reaches through the file system, or "".
func (t tree) folderOfRemote(ctx context.Context, remote, top string) string {
	path := strings.TrimPrefix(t.line(ctx, "remote", "get-url", remote), "file://")
	if !filepath.IsAbs(path) {
		path = filepath.Join(top, path)
	}
	folder, _ := filepath.EvalSymlinks(path) // A URL is no path.
	return folder
}

// askRemote asks the remote itself, because what this copy remembers of it may be outdated.
func (t tree) askRemote(ctx context.Context, remote string, patience time.Duration) (defaultBranch, error) {
	listed, err := t.gitAtRemote(ctx, patience, "ls-remote", "--symref", "--", remote, "HEAD", "refs/heads/*")
	if err != nil {
		return defaultBranch{}, err
	}
	b := defaultBranch{remote: remote, name: "HEAD"}
	for line := range strings.Lines(listed) {
		value, ref, _ := strings.Cut(strings.TrimSpace(line), "\t")
		name, isName := strings.CutPrefix(value, "ref: refs/heads/")
		switch {
		case ref != "HEAD":
			b.hasOthers = true
		case isName:
			b.name = name
		default:
			b.commit = value
		}
	}
	return b, nil
}

// withObjectsIn returns the tree with another folder for new objects, so that a fetch leaves the repository as it is.
func (t tree) withObjectsIn(ctx context.Context, folder string) (tree, error) {
	own := t.line(ctx, "rev-parse", "--git-path", "objects")
	if !filepath.IsAbs(own) {
		dir, err := realPath(string(t.dir))
		if err != nil {
			return t, err
		}
		own = filepath.Join(dir, own)
	}
	if err := os.MkdirAll(filepath.Join(folder, "info"), 0o700); err != nil {
		return t, err
	}
	t.env = []string{"GIT_OBJECT_DIRECTORY=" + folder}
	return t, os.WriteFile(filepath.Join(folder, "info", "alternates"), []byte(filepath.ToSlash(own)+"\n"), 0o600)
}

// fetch gets a commit unless the repository has it. It changes no reference.
func (t tree) fetch(ctx context.Context, b defaultBranch) error {
	if _, err := t.gitAtRemote(ctx, fetchTime, "cat-file", "-e", b.commit); err == nil {
		return nil
	}
	_, err := t.gitAtRemote(ctx, fetchTime, "-c", "gc.auto=0", "-c", "maintenance.auto=false", "-c", "fetch.writeCommitGraph=false",
		"fetch", "--quiet", "--no-tags", "--no-prune", "--no-write-fetch-head", "--no-recurse-submodules", "--refmap=", "--", b.remote, "HEAD")
	return err
}

func (t tree) gitAtRemote(ctx context.Context, patience time.Duration, arguments ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	out, err := t.git(ctx, arguments...)
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return "", fmt.Errorf("it has not answered within %s", patience)
	}
	return out, err
}
