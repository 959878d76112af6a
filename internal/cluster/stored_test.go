package cluster

import (
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
)

func TestOldMarkIsRewrittenWhole(t *testing.T) {
	const sample = "member"
	m := marks{t.TempDir()}
	surface.Stored(t, sample, markFormat, surface.InFile(filepath.Join(m.dir, memberMark), func() error {
		return m.write(memberMark, surface.Value[mark](t, sample))
	}))
}
