package bootstrap

import (
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
)

func TestOldProgressIsRewrittenWhole(t *testing.T) {
	const sample = "progress.json"
	r := run{Options: Options{Directory: t.TempDir()}, state: surface.Value[*progress](t, sample)}
	surface.Stored(t, sample, progressFormat, surface.InFile(filepath.Join(r.Directory, progressFile), func() error {
		return r.save()
	}))
}
