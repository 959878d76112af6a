package metal

import (
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
)

func TestSurfaceOfTheArtifact(t *testing.T) {
	surface.Keep(t, "artifact-metal", surface.Artifact(&artifact{installer: "preseed", generated: map[string]any{}}, "installer"))
}
