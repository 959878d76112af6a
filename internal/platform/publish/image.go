package publish

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/image/statement"
	"github.com/strongroom/strongroom/internal/node/validate"
)

// Architectures of images, as in the manifest.
const (
	AMD64 = "amd64"
	ARM64 = "arm64"
)

// Image is the image to publish.
type Image struct {
	Name     string // "strongroom-vault"
	Version  string // "1.4.0"
	Profile  string // "vault/vm"; empty if unknown
	RootHash string // dm-verity; empty if unknown
	Digest   string // SHA-256 of File in hex, or another unique id
	// Architecture is AMD64 or ARM64; empty if unknown.
	Architecture string

	File string // disk in the provider's format; empty if the image is already in the cloud
	Size int64  // of the disk that a machine sees, in bytes
	Used int64  // bytes up to the end of the last partition; 0: unknown

	// Settings that node.hcl must match. Unknown is set for an image of another builder.
	Server      string // "vault", "openbao"
	ClusterPort int
	MemoryLock  bool
	Parameters  map[string]string // of the bake
	Level       feature.Level
	Unknown     bool
	SinkVolume  bool // as in [validate.Image]
}

// CheckDiskSize reports a root disk that is smaller than the image. The size is in GiB, and 0 for that of the image.
func (i Image) CheckDiskSize(attribute string, size int64) error {
	if size > 0 && size<<30 < i.Size {
		return fmt.Errorf("%s: %d GiB is less than the size of the image, %d MiB", attribute, size, i.Size>>20)
	}
	return nil
}

// CheckMachine reports a type of machine that has another architecture than the image.
func (i Image) CheckMachine(attribute, machine, architecture string) error {
	if i.Architecture == "" || architecture == i.Architecture {
		return nil
	}
	return fmt.Errorf("%s: %s is for %s, but the image is for %s", attribute, machine, architecture, i.Architecture)
}

// manifestLimit is the size limit of a manifest. One with 2,000 packages has 400 KiB.
const manifestLimit = 16 << 20

// manifest has the fields of manifest.json that are needed here.
type manifest struct {
	Schema       string            `json:"schema"`
	Architecture string            `json:"architecture"`
	Name         string            `json:"name"`
	Version      string            `json:"version"`
	Profile      string            `json:"profile"`
	Parameters   map[string]string `json:"parameters"`
	FeatureLevel feature.Level     `json:"feature_level"`
	RootHash     string            `json:"root_hash"`
	BlockSize    int64             `json:"block_size"`
	Partitions   []struct {
		Start int64 `json:"start"`
		Size  int64 `json:"size"`
	} `json:"partitions"`
	Files []struct {
		Name        string `json:"name"`
		Format      string `json:"format"`
		VirtualSize int64  `json:"virtual_size"`
		SHA256      string `json:"sha256"`
	} `json:"files"`
}

var (
	hexDigest = regexp.MustCompile(`^[0-9a-f]{64}$`)
	// Names and versions of images are used in names and tags of cloud resources.
	plainName = regexp.MustCompile(`^[a-z0-9][a-z0-9._-]{0,63}$`)
)

// ParseManifest returns the disk with a format from a manifest.json in the directory dir.
func ParseManifest(text []byte, dir, format string) (Image, error) {
	var m manifest
	if err := json.Unmarshal(text, &m); err != nil {
		return Image{}, fmt.Errorf("cannot read the manifest: %w", err)
	}
	if m.Schema != "strongroom.image/v1" {
		return Image{}, fmt.Errorf("cannot read the manifest: unsupported schema %q, want strongroom.image/v1", m.Schema)
	}
	if !plainName.MatchString(m.Name) || !plainName.MatchString(m.Version) {
		return Image{}, errors.New("cannot read the manifest: missing or invalid name or version")
	}
	if err := m.FeatureLevel.Check("the image"); err != nil {
		return Image{}, err
	}
	if m.BlockSize != 0 {
		return Image{}, fmt.Errorf("the image is for disks with blocks of %d bytes, and a cloud's disks have 512: bake it without block_size", m.BlockSize)
	}
	image := Image{Name: m.Name, Version: m.Version, Profile: m.Profile, RootHash: m.RootHash, MemoryLock: m.Parameters["memory_lock"] == "on", Parameters: m.Parameters}
	image.Level = m.FeatureLevel
	image.SinkVolume = validate.SinkVolumeOfBake(filepath.Join(dir, statement.ReportName))
	switch m.Architecture {
	case AMD64, ARM64:
		image.Architecture = m.Architecture
	default:
		return Image{}, fmt.Errorf("cannot read the manifest: unsupported architecture %q", m.Architecture)
	}
	image.Server, _, _ = strings.Cut(m.Profile, "/")
	port, err := strconv.Atoi(m.Parameters["cluster_port"])
	if err != nil || image.Server != "vault" && image.Server != "openbao" {
		return Image{}, hints.With(errors.New("cannot read the manifest: missing profile or parameters"), "bake the image again with this version of the plugin")
	}
	image.ClusterPort = port
	for _, f := range m.Files {
		if f.Format != format {
			continue
		}
		if f.Name != filepath.Base(f.Name) || f.Name == "." || f.Name == ".." || !hexDigest.MatchString(f.SHA256) || f.VirtualSize <= 0 {
			return Image{}, fmt.Errorf("cannot read the manifest: invalid name, digest or size of the disk %q", f.Name)
		}
		image.File, image.Digest, image.Size = filepath.Join(dir, f.Name), f.SHA256, f.VirtualSize
		for _, p := range m.Partitions {
			if p.Start < 0 || p.Size < 0 || p.Size > f.VirtualSize-p.Start {
				return Image{}, errors.New("cannot read the manifest: a partition is not within the disk")
			}
			image.Used = max(image.Used, p.Start+p.Size)
		}
		return image, nil
	}
	return Image{}, hints.With(fmt.Errorf("the image has no %s disk", format), fmt.Sprintf("add %q to formats of the builder", format))
}

// OpenImage reads the manifest in the files of an artifact, and verifies the digest of the disk to upload.
func OpenImage(ctx context.Context, files []string, format string) (Image, error) {
	for _, name := range files {
		if filepath.Base(name) != "manifest.json" {
			continue
		}
		content, err := text.ReadFileUpTo(name, manifestLimit)
		if err != nil {
			return Image{}, err
		}
		image, err := ParseManifest(content, filepath.Dir(name), format)
		if err != nil {
			return Image{}, err
		}
		return image, image.verify(ctx)
	}
	return Image{}, errors.New("the artifact has no manifest.json: it is not from the builder strongroom-image")
}

func (i Image) verify(ctx context.Context) error {
	f, err := os.Open(i.File)
	if err != nil {
		return err
	}
	defer f.Close()
	got, _, err := digest.Of(ctx, f)
	if err != nil {
		return fmt.Errorf("cannot read %s: %w", i.File, err)
	}
	if got != i.Digest {
		return fmt.Errorf("%s: SHA-256 is %s, want %s as in the manifest", i.File, got, i.Digest)
	}
	return nil
}
