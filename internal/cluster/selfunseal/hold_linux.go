package selfunseal

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

// heldPath exists if the server was sealed while it ran, and no holders have unsealed it since. The file is empty and needs
// no lock, so that neither a full disk nor a slow TPM keeps a seal from being recorded. It is forgotten with the shares.
func (k *ShareStore) heldPath() string {
	return filepath.Join(k.Data.Path, raftdata.SharesFile+".held")
}

func (k *ShareStore) isHeld() bool {
	_, err := os.Lstat(k.heldPath())
	return !errors.Is(err, fs.ErrNotExist)
}

func (k *ShareStore) hold(held bool) error {
	if k.isHeld() == held {
		return nil
	}
	change := os.Remove
	if held {
		change = createEmpty
	}
	if err := change(k.heldPath()); err != nil {
		return err
	}
	return atomicfile.SyncDirectory(k.Data.Path)
}

// createEmpty follows no link, because the server's account can write to the directory.
func createEmpty(path string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	return f.Close()
}
