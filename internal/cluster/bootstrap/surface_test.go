package bootstrap

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/node"
)

// A first start that was interrupted goes on after an update, and one that is over is not begun again.
func TestOldProgress(t *testing.T) {
	p, err := parseProgress(surface.Data(t, progressFile))
	if err != nil {
		t.Fatal(err)
	}
	surface.Whole(t, progressFile, p)
}

// The lock is held for ever: by the same node, and against all others.
func TestOldLock(t *testing.T) {
	dir := t.TempDir()
	holder := surface.Data(t, lockName)
	if err := os.WriteFile(filepath.Join(dir, lockName), holder, 0o600); err != nil {
		t.Fatal(err)
	}
	for id, held := range map[string]bool{"i-0123456789abcdef0-30313233": true, "i-0123456789abcdef0-34353637": false} {
		r := &run{Options: Options{Identity: node.Identity{NodeID: id}}, config: &node.Bootstrap{Lock: dir}}
		if err := r.claim(t.Context()); (err == nil) != held {
			t.Errorf("%s claims the lock of %s: %v", id, holder, err)
		}
	}
}
