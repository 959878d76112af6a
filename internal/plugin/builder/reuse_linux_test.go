package builder

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	packersdk "github.com/hashicorp/packer-plugin-sdk/packer"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// earlierBake writes what a bake of the minimal template leaves.
func earlierBake(t *testing.T) string {
	dir := t.TempDir()
	manifest := image.Result{
		Name: "strongroom", Version: "1.4.0", Profile: "vault/vm", Architecture: image.AMD64, RootHash: "r00t",
		Files: []image.File{{Name: "disk.raw", SHA256: digest.Bytes([]byte("disk"))}},
	}
	var document strings.Builder
	must.NoError(t, report.WriteJSON(&document, &report.Document{Schema: report.Schema, Baseline: "ba5e", Verdict: "pass"}))
	write(t, filepath.Join(dir, "disk.raw"), "disk", 0o644)
	write(t, filepath.Join(dir, image.ManifestName), string(must.Get(json.Marshal(manifest))), 0o644)
	write(t, filepath.Join(dir, imageReportName), document.String(), 0o644)
	return dir
}

func skipBake(t *testing.T, dir, version string) (packersdk.Artifact, error) {
	b, err := prepare(t, with(map[string]any{"skip_bake": true, "output_directory": dir, "image_version": version, "packer_force": true}))
	must.NoError(t, err)
	return b.Run(t.Context(), packersdk.TestUi(t), nil)
}

func TestSkipBakePassesOnTheImageAndKeepsIt(t *testing.T) {
	dir := earlierBake(t)
	a, err := skipBake(t, dir, "1.4.0")
	must.NoError(t, err)
	generated := a.State("generated_data").(map[string]any)
	if a.Id() != "sha256:"+digest.Bytes([]byte("disk")) || generated[varRootHash] != "r00t" || generated[varBaselineDigest] != "ba5e" {
		t.Errorf("the artifact %s has %v", a.Id(), generated)
	}
	must.NoError(t, a.Destroy())
	if got := read(t, a.Files()[0]); got != "disk" {
		t.Errorf("after a failed post-processor, the disk is %q", got)
	}
}

func TestSkipBakeRefusesAnotherImage(t *testing.T) {
	changed, incomplete := earlierBake(t), earlierBake(t)
	write(t, filepath.Join(changed, "disk.raw"), "other", 0o644)
	must.NoError(t, os.Remove(filepath.Join(incomplete, "disk.raw")))
	for _, c := range []struct{ dir, version, want string }{
		{t.TempDir(), "1.4.0", "there is no image in"},
		{earlierBake(t), "1.5.0", "contains strongroom 1.4.0 for vault/vm on amd64, but the template describes strongroom 1.5.0"},
		{changed, "1.4.0", "disk.raw: SHA-256 is"},
		{incomplete, "1.4.0", "disk.raw: no such file"},
	} {
		if _, err := skipBake(t, c.dir, c.version); err == nil || !strings.Contains(hints.Render(err), c.want) {
			t.Errorf("got %v, want %q", err, c.want)
		}
	}
}
