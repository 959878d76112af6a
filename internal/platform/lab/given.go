package lab

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

// GivenImage is the output of a bake, for which lab up writes a directory. It is [Platform] with another draft.
type GivenImage struct {
	Platform
	path     string // absolute
	manifest *image.Result
}

// OpenImage refuses an image that the lab cannot run.
func OpenImage(path string) (GivenImage, error) {
	manifest, err := imagelab.ReadManifest(filepath.Join(path, image.ManifestName))
	if err != nil {
		return GivenImage{}, err
	}
	if err := manifest.FeatureLevel.Check("the image"); err != nil {
		return GivenImage{}, err
	}
	if _, err := imagelab.DiskOf(path); err != nil {
		return GivenImage{}, err
	}
	if reason, hint := whyUnfit(manifest); reason != "" {
		return GivenImage{}, hints.With(fmt.Errorf("the lab cannot run the image at %s, because %s", path, reason), hint)
	}
	absolute, err := filepath.Abs(path)
	return GivenImage{path: absolute, manifest: manifest}, err
}

func whyUnfit(manifest *image.Result) (reason, hint string) {
	const proveIt = "imagebuild prove boots one node of it"
	switch {
	case manifest.Architecture != qemu.AMD64:
		return "it is for " + manifest.Architecture, proveIt
	case manifest.Parameters["operator_port"] != strconv.Itoa(operator.DefaultPort):
		return fmt.Sprintf("its operator_port is not %d", operator.DefaultPort), proveIt
	case manifest.Parameters[baseline.SelfUnseal] == "tpm":
		return "it accepts only seeds that your key has signed", "try self_unseal in a directory of imagebuild init --platform lab"
	}
	return "", ""
}

// Draft implements [clusterdir.Platform]. The machines get their network by DHCP, which every image can do.
func (g GivenImage) Draft(s clusterdir.Settings) (clusterdir.Draft, error) {
	manifest, err := text.ReadFile(filepath.Join(g.path, image.ManifestName))
	if err != nil {
		return clusterdir.Draft{}, err
	}
	s.Parameters = g.manifest.Parameters
	layout := layoutOfMachines(qemu.Emulated(qemu.AMD64))
	layout.MachinePrefix = "node"
	layout.Image = clusterdir.ImageDraft{Given: manifest, EncryptedData: s.Parameters[baseline.DataEncryption] == "tpm"}
	return draft(s, layout)
}

// InitFlags returns the flags of imagebuild init for a lab that runs the image.
func (g GivenImage) InitFlags(nodes int) map[string][]string {
	server, _, _ := strings.Cut(g.manifest.Profile, "/")
	return map[string][]string{"platform": {g.Name()}, "cluster": {"lab"}, "server": {server}, "nodes": {strconv.Itoa(nodes)}}
}

// Link lets a directory find the image's files. It refuses a directory that was written for another image.
func (g GivenImage) Link(dir clusterdir.Directory) error {
	if bake.Given(dir).RootHash != g.manifest.RootHash {
		return hints.With(fmt.Errorf("the lab in %s runs another image", dir), "first remove it with `imagebuild lab remove`")
	}
	link := dir.Path(clusterdir.ImageDir)
	if err := os.MkdirAll(filepath.Dir(link), 0o755); err != nil {
		return err
	}
	if err := os.RemoveAll(link); err != nil {
		return err
	}
	return os.Symlink(g.path, link)
}
