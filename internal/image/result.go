package image

import (
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/catalogue/plugins"
	"github.com/strongroom/strongroom/internal/image/lock"
	"github.com/strongroom/strongroom/internal/image/netboot"
)

// Result describes the artifacts of a bake; the manifest has it as JSON.
type Result struct {
	Name         string `json:"name"`
	Version      string `json:"version"`
	Distribution string `json:"distribution"`
	Architecture string `json:"architecture"` // of the processor: "arm64"
	Snapshot     string `json:"snapshot,omitempty"`
	// Archives are the suites of the packages, with the time of their last update, if the lock lists them.
	Archives        []lock.Archive    `json:"archives,omitempty"`
	SecurityUpdates bool              `json:"security_updates"`        // false: from a mirror without them
	Profile         string            `json:"profile,omitempty"`       // "openbao/vm"
	Parameters      map[string]string `json:"parameters,omitempty"`    // of the profile, with all values resolved
	FeatureLevel    feature.Level     `json:"feature_level,omitempty"` // what its nodes can do
	BaseKey         string            `json:"base_key"`                // digest of everything that determines the base tree
	BaseCached      bool              `json:"-"`                       // the base tree came from the cache
	Lock            LockFile          `json:"lock"`
	Overlay         string            `json:"overlay_sha256"`
	RootHash        string            `json:"root_hash"` // dm-verity
	Kernel          string            `json:"kernel"`    // release: "6.12.48+deb13-cloud-amd64"
	CommandLine     string            `json:"command_line"`
	BlockSize       int64             `json:"block_size,omitempty"` // of the disk, unless it is 512 bytes
	Partitions      []Partition       `json:"partitions"`
	Slots           *SlotsResult      `json:"slots,omitempty"` // nil for an image with one slot
	Binaries        []InstalledBinary `json:"binaries"`
	Plugins         []plugins.Plugin  `json:"plugins,omitempty"` // their files are among Binaries
	Packages        []Package         `json:"packages"`
	Files           []File            `json:"files"`             // disks, and the ISO
	Netboot         *netboot.Manifest `json:"netboot,omitempty"` // manifest of the bundle in the directory netboot
	Beside          []SideFile        `json:"beside,omitempty"`
	Steps           []StepTime        `json:"-"` // in timings.json, so that the manifest is reproducible
	Dir             string            `json:"-"` // output directory, after Publish
}

// File is the disk in one format. All formats hold the same disk, or install it.
type File struct {
	Name        string `json:"name"` // relative to the output directory
	Format      string `json:"format"`
	Size        int64  `json:"size"`         // of the file, in bytes
	VirtualSize int64  `json:"virtual_size"` // of the disk that a machine sees, in bytes
	SHA256      string `json:"sha256"`       // of the file
}

// SideFile is another file in the output directory, such as the measurements.
type SideFile struct {
	Name   string `json:"name"` // relative to the output directory: "secure-boot/db.cer"
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
}

// InstalledBinary is a program that was copied from the host into the image.
type InstalledBinary struct {
	Path   string `json:"path"`
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
}

// Partition is one partition of the disk image.
type Partition struct {
	Label string `json:"label"`
	Type  string `json:"type"` // GUID of the Discoverable Partitions Specification
	UUID  string `json:"uuid"`
	Start int64  `json:"start"` // bytes
	Size  int64  `json:"size"`  // bytes
}

// Package is an installed package, recorded before Finalize removes dpkg's database.
type Package struct {
	Name          string `json:"name"`
	Version       string `json:"version"`
	Architecture  string `json:"architecture"`
	Source        string `json:"source"`
	SourceVersion string `json:"source_version"`
	BakeOnly      bool   `json:"sealed_away"` // only the bake needed it; its files are not in the image
}

// StepTime is the wall time of one step.
type StepTime struct {
	Step     string
	Duration time.Duration
}
