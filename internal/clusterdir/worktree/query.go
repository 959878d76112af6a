package worktree

import (
	"context"

	"github.com/strongroom/strongroom/internal/clusterdir"
)

// Git returns the output of a command that only reads. It is empty for a directory that is not kept in git.
func Git(ctx context.Context, dir clusterdir.Directory, arguments ...string) (string, error) {
	t := tree{dir: dir}
	if kept, err := t.isKeptInGit(ctx); !kept {
		return "", err
	}
	return t.git(ctx, arguments...)
}
