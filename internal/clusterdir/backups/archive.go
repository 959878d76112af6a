package backups

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// Archive returns the path of a backup that a user has named by its path, by its folder, or by its name in [CopiesDir].
// For a folder it is the newest one. An empty name stands for [CopiesDir].
func Archive(dir clusterdir.Directory, name string) (string, error) {
	path := name
	_, err := os.Stat(path)
	isBareName := name == "" || filepath.Base(name) == name
	if err != nil && isBareName {
		if err := dir.CheckBackups(); err != nil {
			return "", err
		}
		path = dir.Path(CopiesDir + "/" + name)
	}
	info, err := os.Stat(path)
	if err == nil && info.IsDir() {
		path, err = NewestIn(dir, path)
	}
	if err != nil {
		return "", hints.With(err, dir.Command("snapshot fetch")+" copies the cluster's backups to this computer")
	}
	return path, nil
}

// List lists the backups in [CopiesDir], which does not exist before the first fetch.
func List(ctx context.Context, dir clusterdir.Directory) snapshot.Listing {
	copies := dir.Path(CopiesDir)
	if err := dir.CheckBackups(); err != nil {
		return snapshot.Listing{Sink: copiesOf(dir).Name(), Archives: []snapshot.Listed{}, Error: hints.Render(err)}
	}
	listing := snapshot.ListDirectory(ctx, copies)
	if _, err := os.Lstat(copies); errors.Is(err, fs.ErrNotExist) {
		listing.Error = ""
	}
	return listing
}
