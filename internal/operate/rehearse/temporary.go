package rehearse

import (
	"os"
	"path/filepath"
)

// temporaryFolders are folders that only this user can enter, and that do not outlive this process.
type temporaryFolders struct{ removals []func() }

func (t *temporaryFolders) make(parent, pattern string) (string, error) {
	folder, err := os.MkdirTemp(parent, pattern)
	if err != nil {
		return "", err
	}
	cancel := removeIfKilled(folder)
	t.removals = append(t.removals, func() {
		_ = os.RemoveAll(folder)
		cancel()
	})
	return filepath.Abs(folder)
}

func (t *temporaryFolders) remove() {
	for _, remove := range t.removals {
		remove()
	}
	t.removals = nil
}
