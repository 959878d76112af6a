package scaffold

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
)

// checkTarget accepts a directory that does not exist, or that is empty and can be replaced.
func checkTarget(dir clusterdir.Directory) error {
	path := filepath.Clean(string(dir))
	info, err := os.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return atomicfile.CheckBeside(path)
	}
	if err != nil {
		return err
	}
	if current, err := os.Stat("."); err == nil && os.SameFile(info, current) {
		return hints.With(errors.New("init cannot use the current directory"), "name a new directory, such as prod")
	}
	entries, err := os.ReadDir(path)
	if err != nil || len(entries) > 0 || !info.IsDir() {
		return hints.With(fmt.Errorf("%s exists already, and init never overwrites anything", dir), hintForOccupied(dir))
	}
	return atomicfile.CheckBeside(path)
}

func hintForOccupied(dir clusterdir.Directory) string {
	if _, err := os.Stat(dir.Path(clusterdir.KeysDir)); err == nil {
		return "name a new directory; to change a cluster, edit its files and run " + dir.Command("up")
	}
	if _, err := os.Stat(dir.Path(".git")); err == nil {
		return "name a new directory in this repository, such as " + dir.Path("cluster")
	}
	return "name a new or an empty directory"
}

// write fills a hidden directory, and then gives it its name.
func write(dir clusterdir.Directory, files map[string][]byte) error {
	path := filepath.Clean(string(dir))
	parent := filepath.Dir(path)
	hidden := clusterdir.Directory(filepath.Join(parent, ".init-"+rand.Text()))
	defer os.RemoveAll(string(hidden))
	for name, content := range files {
		if err := os.MkdirAll(filepath.Dir(hidden.Path(name)), 0o755); err != nil {
			return err
		}
		mode := fs.FileMode(0o644)
		if strings.HasPrefix(name, pluginsDir) {
			mode = 0o755
		}
		if err := atomicfile.WriteFile(hidden.Path(name), content, mode, atomicfile.Durable); err != nil {
			return err
		}
	}
	if _, err := bake.Expected(hidden); err != nil {
		return fmt.Errorf("the image cannot have these settings: %w", err)
	}
	_ = syscall.Rmdir(path) // It removes only an empty directory, and anything else makes the next step fail.
	if err := atomicfile.RenameDirectory(string(hidden), path, false); err != nil {
		return err
	}
	return atomicfile.SyncDirectory(parent)
}
