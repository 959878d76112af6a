package rollout

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/mod/module"

	"github.com/strongroom/strongroom/internal/base/strictjson"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/sbom"
	"github.com/strongroom/strongroom/internal/image/statement"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/vault/release"
)

// proofName is the report that `imagebuild prove` leaves beside the image.
const proofName = "report.json"

type manifest struct {
	Schema       string                  `json:"schema"`
	Version      string                  `json:"version"`
	RootHash     string                  `json:"root_hash"`
	Profile      string                  `json:"profile"`
	Parameters   map[string]string       `json:"parameters"`
	FeatureLevel feature.Level           `json:"feature_level"`
	Binaries     []image.InstalledBinary `json:"binaries"`
}

// Baked is the target of a rollout, with the files whose digests it contains.
type Baked struct {
	Target
	NodeConfigs []NodeConfig
	level       feature.Level
	sinkVolume  bool
	platform    string
}

// NodeConfig is a node.hcl that has been read. It may have been a pipe, which cannot be read again.
type NodeConfig struct {
	Name    string
	Content []byte
}

// ReadBaked reads an image's manifest, given by its name or its directory, and the node.hcl files that its nodes may have. The SBOM and the report of
// the proof are used if they lie beside the manifest and belong to the same image.
func ReadBaked(name string, configs []string) (Baked, error) {
	if info, err := os.Stat(name); err == nil && info.IsDir() {
		name = filepath.Join(name, image.ManifestName)
	}
	m, err := readManifest(name)
	if err != nil {
		return Baked{}, err
	}
	t := Baked{Target: Target{Root: m.RootHash, Version: m.Version, Parameters: m.Parameters}}
	t.Server, t.platform, _ = strings.Cut(m.Profile, "/")
	for _, config := range configs {
		content, err := readNodeConfig(config)
		if err != nil {
			return Baked{}, fmt.Errorf("read node.hcl: %w", err)
		}
		t.Configs = append(t.Configs, node.Digest(content))
		t.NodeConfigs = append(t.NodeConfigs, NodeConfig{config, content})
	}
	dir := filepath.Dir(name)
	t.level = m.FeatureLevel
	t.sinkVolume = validate.SinkVolumeOfBake(filepath.Join(dir, statement.ReportName))
	t.Release = releaseInSBOM(filepath.Join(dir, sbom.CycloneDXName), t.Server, m.Binaries)
	if err := addProof(&t.Target, filepath.Join(dir, proofName)); err != nil { // of the bake's own boot test
		return t, err
	}
	return t, addProof(&t.Target, filepath.Join(statement.ProofDir(dir), proofName))
}

func readManifest(name string) (manifest, error) {
	content, err := text.ReadFile(name)
	if err != nil {
		return manifest{}, fmt.Errorf("read the image's manifest: %w", err)
	}
	var m manifest
	if err := strictjson.Extensible(content, &m); err != nil {
		return manifest{}, fmt.Errorf("read the image's manifest %s: %w", name, err)
	}
	if m.Schema != image.ManifestSchema || m.RootHash == "" {
		return manifest{}, fmt.Errorf("%s is not an image manifest (%s)", name, image.ManifestSchema)
	}
	return m, nil
}

// Image describes the image for the checks of node.hcl.
func (b Baked) Image() (validate.Image, error) {
	product, err := server.Find(b.Server)
	version, _ := release.Parse(b.Release)
	return validate.Image{
		Server: product, Platform: b.platform, Parameters: b.Parameters, Release: version, Level: b.level, SinkVolume: b.sinkVolume,
	}, err
}

// readNodeConfig reads a node.hcl. A wrong file would make every node look outdated. Package validate checks its content.
func readNodeConfig(name string) ([]byte, error) {
	content, err := text.ReadFile(name)
	if err != nil {
		return nil, err
	}
	cluster, err := node.BlockText(name, content, "cluster")
	if err != nil {
		return nil, err
	}
	if cluster == nil {
		return nil, fmt.Errorf("%s is not a node.hcl: it has no cluster block", name)
	}
	return content, nil
}

// releaseInSBOM returns the version of the server's Go module; empty: unknown.
func releaseInSBOM(name, product string, binaries []image.InstalledBinary) string {
	p, err := server.Find(product)
	if err != nil {
		return ""
	}
	content, err := text.ReadFile(name)
	if err != nil {
		return ""
	}
	summary, _ := sbom.Read(content)
	for _, c := range summary.Components {
		for _, b := range binaries {
			// A pseudo-version names some earlier tag. Builds of Vault 2 have one, since its tags do not fit the path of its module.
			if _, valid := release.Parse(c.Version); valid && b.Path == p.Binary && c.Name == path.Base(b.Path) && c.SHA256 == b.SHA256 && !module.IsPseudoVersion(c.Version) {
				return c.Version
			}
		}
	}
	return ""
}

// addProof adds what a booted node of the image has reported.
func addProof(t *Target, name string) error {
	f, err := os.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read the report of the image's proof: %w", err)
	}
	defer f.Close()
	d, err := report.ReadJSON(f)
	if err != nil || d.Host.RootHash != t.Root {
		return nil //nolint:nilerr // another file of that name
	}
	if d.Node.ServerVersion != "" {
		t.Release = d.Node.ServerVersion
	}
	t.Waivers = map[string]time.Time{}
	for _, c := range d.Controls {
		if c.Severity == control.Must && c.Waiver != nil && (c.Outcome == control.Waived || c.Outcome == control.Fail) {
			t.Waivers[c.ID] = c.Waiver.Expires
		}
	}
	return nil
}
