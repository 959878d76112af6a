package rebind

import (
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
)

func TestOldAnnouncementIsRewrittenWhole(t *testing.T) {
	const sample = "cbeeee6f/node/.strongroom-announcement"
	p := partition{directory: t.TempDir(), mounted: true}
	surface.Stored(t, sample, recordFormat, surface.InFile(p.recordPath(), func() error {
		return surface.Value[*record](t, sample).writeTo(p)
	}))
}
