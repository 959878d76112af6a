package lab

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/scaffold"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// bakeOutput returns a folder with the manifest of an image that requires signed seeds and a TPM, and with an empty disk.
func bakeOutput(t *testing.T, change func(*image.Result)) string {
	manifest := image.Result{Version: "0.1.0", RootHash: "aa", Architecture: image.AMD64, Profile: "vault/vm",
		FeatureLevel: feature.Current, Parameters: must.Get(bake.Expected(newDirectory(t))).Parameters}
	change(&manifest)
	folder := clusterdir.Directory(t.TempDir())
	write(t, folder, image.ManifestName, must.Get(json.Marshal(struct {
		Schema string `json:"schema"`
		image.Result
	}{image.ManifestSchema, manifest})))
	write(t, folder, "disk.qcow2", nil)
	return string(folder)
}

func TestDirectoryOfAGivenImage(t *testing.T) {
	home := clusterdir.Directory(t.TempDir())
	write(t, home, "key", []byte(must.Get(agekey.Generate()).String()))
	dir := clusterdir.Directory(home.Path("image-lab"))
	output := bakeOutput(t, func(*image.Result) {})
	given := must.Get(OpenImage(output))
	must.Get(scaffold.Init(t.Context(), scaffold.Request{
		Dir: dir, Platforms: []clusterdir.Platform{given}, Flags: given.InitFlags(2), Identity: holder.NewIdentity(home.Path("key"), nil),
	}))
	must.NoError(t, given.Link(dir))

	var names []string
	for _, m := range must.Get(Platform{}.Open(dir)).(provider).Written.Machines {
		names = append(names, m.Name)
	}
	if !slices.Equal(names, []string{"node-1", "node-2"}) {
		t.Errorf("the machines are %q", names)
	}
	other := must.Get(OpenImage(bakeOutput(t, func(m *image.Result) { m.RootHash = "bb" })))
	if err := other.Link(dir); err == nil || !strings.Contains(err.Error(), "runs another image") {
		t.Errorf("another image: %v", err)
	}
}

func TestImagesThatTheLabCannotRun(t *testing.T) {
	for want, change := range map[string]func(*image.Result){
		"for arm64":        func(m *image.Result) { m.Architecture = "arm64" },
		"for containers":   func(m *image.Result) { m.Profile = "vault/container" },
		"a release before": func(m *image.Result) { m.FeatureLevel = feature.Oldest - 1 },
		"operator_port":    func(m *image.Result) { m.Parameters["operator_port"] = "9999" },
		"has signed":       func(m *image.Result) { m.Parameters["self_unseal"] = "tpm" },
	} {
		if _, err := OpenImage(bakeOutput(t, change)); err == nil || !strings.Contains(hints.Render(err), want) {
			t.Errorf("the error is %v, want %q", err, want)
		}
	}
}
