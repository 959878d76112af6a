package scalinggroup

import (
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestOldNotesLackAllImagesButTheLast(t *testing.T) {
	n := must.Get(parseNotes(surface.Data(t, "cbeeee6f/cloud.state")))
	for version, want := range map[string]bool{"1": false, "2": true} {
		if got := n.mayLackImages(clusterdir.Image{Version: version}); got != want {
			t.Errorf("with the image %s, got %t", version, got)
		}
	}
}
