package builder

import (
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/image"
)

// Post-processors of others know an artifact by its builder's id and ask for its state by name; the registry has its labels.
func TestSurfaceOfTheArtifact(t *testing.T) {
	a, err := newArtifact(image.Result{Files: []image.File{{Name: "disk.raw"}}}, nil, map[string]any{varBaselineDigest: "b"})
	if err != nil {
		t.Fatal(err)
	}
	all := surface.Artifact(a)
	for label := range a.labels {
		all[ID+" label "+label] = "label"
	}
	surface.Keep(t, "artifact-image", all)
}
