package gcppublish_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/platform/gcp/gcppublish"
	"github.com/strongroom/strongroom/internal/platform/publish"
)

func TestArchitecture(t *testing.T) {
	p, r, c := newProject(t), request(t), config()
	r.Image.Architecture, c.MachineType = publish.ARM64, "c4a-standard-2"
	made, err := gcppublish.Publish(t.Context(), p.clients(), c, r)
	if err != nil {
		t.Fatal(err)
	}
	if got := p.images[made.Image[strings.LastIndex(made.Image, "/")+1:]].Architecture; got != "ARM64" {
		t.Errorf("created for %s", got)
	}

	for image, other := range map[string]string{publish.ARM64: "c4-standard-2", publish.AMD64: "t2a-standard-2"} {
		r.Image.Architecture, c.MachineType = image, other
		if _, err := gcppublish.Publish(t.Context(), p.clients(), c, r); err == nil || !strings.Contains(err.Error(), "gcp.machine_type: "+other+" is for ") {
			t.Errorf("%s for an image for %s: %v", other, image, err)
		}
	}
}
