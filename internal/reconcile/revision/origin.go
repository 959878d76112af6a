package revision

import (
	"context"
	"crypto/rand"
	"os"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/worktree"
)

// Origin says from which copy a revision was applied. After git revert or git checkout, the files equal those of an
// outdated copy, and only the history in git shows the difference.
type Origin struct {
	// ID is random. The copy records it in [clusterdir.RecordFile].
	ID string `json:"id"`
	// Commit is the last one that had changed the directory. It is empty without git.
	Commit string `json:"commit,omitempty"`
	// IsCommitted means that Commit contains the settings.
	IsCommitted bool `json:"committed,omitempty"`
}

// ownOrigins contains an empty file for each ID that this copy has made.
const ownOrigins = clusterdir.OutDir + "/revisions/"

// NewOrigin describes a copy as it is now.
func NewOrigin(ctx context.Context, dir clusterdir.Directory) (Origin, error) {
	o := Origin{ID: rand.Text()}
	o.Commit = strings.Join(commits(ctx, dir, "-1", "--", "."), "")
	if o.Commit == "" {
		return o, nil
	}
	status := []string{"status", "--porcelain", "--untracked-files=all", "--", clusterdir.TemplateDir}
	for _, pattern := range slices.Concat(hclPatterns, keyPatterns) {
		status = append(status, ":(glob)"+pattern)
	}
	edited, err := worktree.Git(ctx, dir, status...)
	o.IsCommitted = err == nil && len(edited) == 0
	if err := os.MkdirAll(dir.Path(ownOrigins), 0o755); err != nil {
		return o, err
	}
	return o, os.WriteFile(dir.Path(ownOrigins+o.ID), nil, 0o644)
}

// Precedes reports whether git shows that a copy has had the revision, so that its differences are later edits.
func (o Origin) Precedes(ctx context.Context, dir clusterdir.Directory) bool {
	switch {
	case o.ID == "":
		return false
	case o.isRecordedIn(ctx, dir, "HEAD"):
		return true
	case !slices.Contains(commits(ctx, dir, "--full-history", "--", "."), o.Commit):
		return false
	}
	return o.IsCommitted || o.wasDiscardedIn(ctx, dir)
}

// wasDiscardedIn reports whether a copy has applied the revision, and has never committed it. If it has, it is on an
// earlier commit or on another branch now.
func (o Origin) wasDiscardedIn(ctx context.Context, dir clusterdir.Directory) bool {
	_, err := os.Stat(dir.Path(ownOrigins + o.ID))
	return err == nil && !o.isRecordedIn(ctx, dir, "--all", "--reflog")
}

func (o Origin) isRecordedIn(ctx context.Context, dir clusterdir.Directory, heads ...string) bool {
	search := []string{"-1", "--no-textconv", "-S" + o.ID, "--", clusterdir.RecordFile}
	return len(commits(ctx, dir, slices.Concat(heads, search)...)) > 0
}

// commits returns nothing if git is missing or fails.
func commits(ctx context.Context, dir clusterdir.Directory, selection ...string) []string {
	listed, _ := worktree.Git(ctx, dir, append([]string{"log", "--no-show-signature", "--format=%H"}, selection...)...)
	return strings.Fields(listed)
}
