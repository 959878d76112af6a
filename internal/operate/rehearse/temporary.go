package rehearse

import (
	"os"
	"path/filepath"
)

// TemporaryFolders are folders that only this user can enter, and that do not outlive this process.
type TemporaryFolders struct{ removals []func() }

// Make creates one, as [os.MkdirTemp] does, and returns its absolute path.
func (t *TemporaryFolders) Make(parent, pattern string) (string, error) {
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

// Remove deletes them all.
func (t *TemporaryFolders) Remove() {
	for _, remove := range t.removals {
		remove()
	}
	t.removals = nil
}
