package launchtemplate

import (
	"maps"
	"slices"
	"testing"

	packersdk "github.com/hashicorp/packer-plugin-sdk/packer"

	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/platform/publish"
)

func TestSurfaceOfTheArtifact(t *testing.T) {
	a, err := newArtifact("aws", publish.Request{}, publish.Result{ID: "lt-1:1", Image: "ami-1", Region: "eu-central-1"}, nil, &packersdk.MockArtifact{})
	if err != nil {
		t.Fatal(err)
	}
	surface.Keep(t, "artifact-launch-template", surface.Artifact(a, slices.Collect(maps.Keys(a.state))...))
}
