package validate_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestSinkOnAVolumeOfTheImageIsAccepted(t *testing.T) {
	baked := checktest.Compile(t, checktest.Profile())
	file := fmt.Appendf(nil, founderWithOneShare, "", `sink "file" { path = "/var/lib/hostcheck/bootstrap/alice" }`)
	for point, valid := range map[string]bool{node.BootstrapDirectory: true, node.BootstrapDirectory + "/other": false, "/var": false} {
		mount := &resource.Mount{Point: point}
		controls := append(slices.Clone(baked.Controls), control.Control{Resources: []control.Resource{mount}})
		document := surface.Value[report.Document](t, "report.json")
		document.Controls[0].Observations[0].Resource = mount.Key().String()
		reportPath := filepath.Join(t.TempDir(), "image-report.json")
		must.NoError(t, os.WriteFile(reportPath, must.Get(json.Marshal(document)), 0o600))
		for from, mounted := range map[string]bool{
			"baseline": validate.SinkVolumeIn(controls),
			"report":   validate.SinkVolumeOfBake(reportPath),
		} {
			image := validate.Image{Server: server.Products[0], Parameters: baked.Profile.Parameters, SinkVolume: mounted}
			if got := must.Get(validate.Check("node.hcl", file, image)); got.Valid != valid {
				t.Errorf("with a mount at %s in the %s, the mistakes are %v", point, from, got.Mistakes)
			}
		}
	}
	absent := filepath.Join(t.TempDir(), "absent")
	if !validate.SinkVolumeOfBake(absent) {
		t.Error("without a report, an image checks its sinks itself, and may be assumed to have the volume")
	}
}
