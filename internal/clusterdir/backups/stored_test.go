package backups

import (
	"os"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/conventions/surface"
)

// clearSecrets keeps the secrets of a directory without encryption.
type clearSecrets struct {
	clusterdir.Access
	dir clusterdir.Directory
}

func (c clearSecrets) ReadSecret(name string) ([]byte, error) { return os.ReadFile(c.dir.Path(name)) }

func (c clearSecrets) WriteSecret(name string, content []byte) error {
	return os.WriteFile(c.dir.Path(name), content, 0o600)
}

func TestOldProgressIsRewrittenWhole(t *testing.T) {
	const sample = "cbeeee6f/restore.json"
	dir := clusterdir.Directory(t.TempDir())
	r := &clusterdir.Run{Dir: dir, Access: clearSecrets{dir: dir}}
	surface.Stored(t, sample, progressFormat, surface.InFile(dir.Path(ProgressFile), func() error {
		p, err := readProgress(r)
		if err != nil {
			return err
		}
		return p.save(r)
	}))
}
