package snapshot

import (
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestOldManifestIsRewrittenWhole(t *testing.T) {
	surface.Stored(t, "cbeeee6f/snapshot.json", manifestFormat, func(content []byte) ([]byte, error) {
		m, err := ParseManifest(content, surface.Value[Manifest](t, "cbeeee6f/snapshot.json").Archive)
		if err != nil {
			return nil, err
		}
		return m.encode()
	})
}

func TestOldRehearsalWithHoldersIsReadWhole(t *testing.T) {
	const sample = "cbeeee6f/snapshot.restored.json"
	archive := surface.Value[Rehearsal](t, sample).Archive
	surface.Whole(t, sample, must.Get(ParseRehearsal(surface.Data(t, sample), archive)))
}

func TestOldManifestWithALineageIsReadWhole(t *testing.T) {
	const sample = "40042b86/snapshot.json"
	archive := surface.Value[Manifest](t, sample).Archive
	surface.Whole(t, sample, must.Get(ParseManifest(surface.Data(t, sample), archive)))
}
