package launchtemplate

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	packersdk "github.com/hashicorp/packer-plugin-sdk/packer"
	registryimage "github.com/hashicorp/packer-plugin-sdk/packer/registry/image"

	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/platform/publish"
	"github.com/strongroom/strongroom/internal/plugin/packer"
)

// ID is the BuilderId of the artifact. Templates refer to it, so it never changes.
const ID = "strongroom.launch-template"

// artifact is a launch template, or the files of a dry run.
type artifact struct {
	id        string
	what      string
	files     []string
	generated map[string]any
	state     map[string]any
	metadata  *registryimage.Image
}

var _ packersdk.Artifact = (*artifact)(nil)

// newArtifact describes the result. The id of a dry run is the digest of its files.
func newArtifact(provider string, request publish.Request, result publish.Result, files []string, source packersdk.Artifact) (*artifact, error) {
	a := &artifact{
		files: files, generated: packer.GeneratedData(source),
		state: map[string]any{"provider": provider, "region": result.Region, "dry_run": files != nil},
	}
	if files != nil {
		hash := sha256.New()
		for _, name := range files {
			content, err := text.ReadFile(name)
			if err != nil {
				return nil, err
			}
			fmt.Fprintf(hash, "%s %d\n%s", filepath.Base(name), len(content), content)
		}
		a.id = "sha256:" + hex.EncodeToString(hash.Sum(nil))
		a.what = fmt.Sprintf("dry run of the launch template %s in %s", request.Name, filepath.Dir(files[0]))
		return a, nil
	}
	a.id = result.ID
	if result.Region != "" {
		a.id = result.Region + ":" + result.ID
	}
	a.what = "image " + a.id
	a.state["image"], a.state["changed"] = result.Image, result.Changed
	labels := map[string]any{}
	if result.ID != result.Image {
		a.what = fmt.Sprintf("launch template %s (%s) of the image %s", request.Name, a.id, result.Image)
		a.state["launch_template"], labels["launch_template"] = result.ID, result.ID
	}
	for name, value := range map[string]string{"image_version": request.Image.Version, "root_hash": request.Image.RootHash} {
		if value != "" {
			labels[name] = value
		}
	}
	metadata, err := registryimage.FromArtifact(a, registryimage.WithProvider(provider), registryimage.WithRegion(result.Region),
		registryimage.WithID(result.Image), registryimage.SetLabels(labels))
	if err != nil {
		return nil, err
	}
	a.metadata = metadata
	return a, nil
}

// BuilderId returns [ID].
func (*artifact) BuilderId() string { return ID }

// Files lists those of a dry run.
func (a *artifact) Files() []string { return a.files }

// Id is "REGION:TEMPLATE:VERSION" on AWS, the template's name or URL elsewhere, and the digest of the files of a dry run.
func (a *artifact) Id() string { return a.id }

func (a *artifact) String() string { return a.what }

// State returns data for other components, in plain types.
func (a *artifact) State(name string) any {
	switch name {
	case "generated_data":
		return a.generated
	case registryimage.ArtifactStateURI:
		if a.metadata == nil { // of a dry run
			return nil
		}
		return a.metadata
	}
	return a.state[name]
}

// Destroy removes the files of a dry run. Launch template and image stay in the cloud: instances may use them.
func (a *artifact) Destroy() error {
	var errs []error
	for _, name := range a.files {
		if err := os.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			errs = append(errs, err)
		}
	}
	if len(a.files) > 0 {
		dir := filepath.Dir(a.files[0])
		if left, err := os.ReadDir(dir); err == nil && len(left) == 0 {
			errs = append(errs, os.Remove(dir))
		}
	}
	return errors.Join(errs...)
}
