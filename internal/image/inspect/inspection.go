package inspect

import (
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/plugins"
	"github.com/strongroom/strongroom/internal/image/leaks"
	"github.com/strongroom/strongroom/internal/image/measure"
)

// Schema versions the document.
const Schema = "strongroom.inspection/v1"

// Verdict is the result of one check, or of the whole inspection.
type Verdict string

// Verdicts.
const (
	Pass    Verdict = "pass"
	Fail    Verdict = "fail"
	Unknown Verdict = "unknown" // could not be verified, which is not a pass
	Absent  Verdict = "absent"  // an optional part that the image does not have
)

// Inspection is the result for one image.
type Inspection struct {
	Schema  string  `json:"schema"`
	Image   Image   `json:"image"`
	Verdict Verdict `json:"verdict"` // fail: a check failed; unknown: one could not be verified
	Checks  []Check `json:"checks"`

	Table     *Table     `json:"partition_table,omitempty"`
	Verity    *Verity    `json:"verity,omitempty"`
	Kernels   []Kernel   `json:"kernels,omitempty"`
	Root      *Root      `json:"root,omitempty"`
	Hardening *Hardening `json:"hardening,omitempty"`
}

// Image is the inspected file or directory.
type Image struct {
	Path   string `json:"path"`
	Format string `json:"format"`            // "raw", "qcow2", "vmdk", "vhd", "raw.tar.gz", "ova", "iso", "netboot", "kernel"
	Files  []File `json:"files,omitempty"`   // of a directory
	Size   int64  `json:"size,omitempty"`    // bytes of the file
	Disk   int64  `json:"virtual,omitempty"` // bytes of the disk that a machine sees
}

// File is one file of a directory, compared with the manifest beside it.
type File struct {
	Name   string `json:"name"`
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
}

// Check is the result of one check.
type Check struct {
	ID      string  `json:"id"`
	Verdict Verdict `json:"verdict"`
	Where   string  `json:"where,omitempty"` // "partition 2 (strongroom-root)"
	Message string  `json:"says"`
	Hint    string  `json:"hint,omitempty"`
}

// Table is the partition table.
type Table struct {
	Disk       string      `json:"disk"` // GUID
	Partitions []Partition `json:"partitions"`
}

// Partition is one entry of the partition table.
type Partition struct {
	Number  int    `json:"number"`
	Label   string `json:"label"`
	Type    string `json:"type"`      // GUID
	Name    string `json:"type_name"` // of the type, by the Discoverable Partitions Specification; "unknown"
	UUID    string `json:"uuid"`
	Start   int64  `json:"start"`             // bytes
	Size    int64  `json:"size"`              // bytes
	Content string `json:"content"`           // "squashfs", "fat", "ext", "empty", "unknown", …
	Flags   string `json:"flags,omitempty"`   // attributes, hex
	Files   []File `json:"files,omitempty"`   // of an EFI system partition
	Used    int64  `json:"covered,omitempty"` // bytes that the hash tree protects, or that it takes itself
}

// Verity is the hash tree of the root.
type Verity struct {
	RootHash   string     `json:"root_hash"` // computed from the hash tree
	Algorithm  string     `json:"algorithm"`
	Salt       string     `json:"salt"`
	UUID       string     `json:"uuid"`
	BlockSize  int64      `json:"block_size"`
	Blocks     int64      `json:"blocks"`
	BadBlocks  int64      `json:"bad_blocks"`  // blocks of data that do not match the hash tree
	BadHashes  int64      `json:"bad_hashes"`  // blocks of the hash tree that do not match the level above
	Unverified int64      `json:"unverified"`  // blocks of data below a bad block of the hash tree
	Expected   []Expected `json:"promised_by"` // root hashes that the image, the files beside it or the caller name
}

// Expected is a root hash and its source.
type Expected struct {
	By       string `json:"by"`
	RootHash string `json:"root_hash"`
}

// Kernel is a unified kernel image.
type Kernel struct {
	Path         string               `json:"path"`
	Size         int64                `json:"size"`
	SHA256       string               `json:"sha256"`
	Authenticode string               `json:"authenticode"`
	Stub         string               `json:"stub,omitempty"`
	Release      string               `json:"release,omitempty"`
	CommandLine  string               `json:"command_line,omitempty"`
	Sections     []Section            `json:"sections"`
	Signers      []Signer             `json:"signers,omitempty"`
	PolicyKey    string               `json:"policy_key,omitempty"` // SHA-256 of the key that signed the policies in .pcrsig
	PCR11        []measure.PhaseValue `json:"pcr11,omitempty"`
}

// Section is one section of the program.
type Section struct {
	Name   string `json:"name"`
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
}

// Signer is the certificate that a signature verifies with.
type Signer struct {
	Subject string `json:"subject"`
	SHA256  string `json:"sha256"` // of the certificate in DER form
	Trusted bool   `json:"trusted"`
}

// Root is the root file system.
type Root struct {
	FileSystem  string `json:"file_system"` // "squashfs (zstd)"
	ImageID     string `json:"image_id,omitempty"`
	Version     string `json:"image_version,omitempty"`
	System      string `json:"system,omitempty"` // PRETTY_NAME
	Files       int    `json:"files"`
	Bytes       int64  `json:"bytes"`        // of all files' content
	PackedBytes int64  `json:"packed_bytes"` // of the file system

	Privileged  []Privileged `json:"privileged"`  // set-id files and files with capabilities
	Enabled     []string     `json:"enabled"`     // units linked in a .wants or .requires directory
	Listening   []Listening  `json:"listening"`   // sockets that systemd opens
	Directories []Directory  `json:"directories"` // the largest ones
	Packages    []Package    `json:"packages"`
	PackagesBy  string       `json:"packages_by,omitempty"` // source of the list
	SBOMs       []SBOM       `json:"bills"`

	Leaks []leaks.Finding `json:"leaks"` // secrets and leftovers of the build machine; never the secret itself
}

// Privileged is a file with a set-id bit or a capability.
type Privileged struct {
	Path       string `json:"path"`
	Mode       string `json:"mode"` // "4755"
	UID        uint32 `json:"uid"`
	GID        uint32 `json:"gid"`
	Capability string `json:"capability,omitempty"` // security.capability, hex
}

// Listening is an address on which systemd listens for a unit.
type Listening struct {
	Unit    string `json:"unit"`
	Address string `json:"address"`
	Network bool   `json:"network"` // an IP socket, not a path or an abstract name
	Enabled bool   `json:"enabled"`
}

// Directory is a directory with everything below it.
type Directory struct {
	Path  string `json:"path"`
	Files int    `json:"files"`
	Bytes int64  `json:"bytes"`
}

// Package is an installed package.
type Package struct {
	Name    string `json:"name"`
	Version string `json:"version"`
}

// Hardening is the result of verifying the root against its own baseline.
type Hardening struct {
	Baseline string         `json:"baseline"` // SHA-256
	Profile  string         `json:"profile"`  // "vault/vm"
	Verdict  string         `json:"verdict"`  // of hostcheck's stage image
	Controls map[string]int `json:"controls"` // number by outcome
	Failed   []Finding      `json:"failed"`   // failed and unknown controls
	// Plugins are the external plugins that the baseline lists. The verdict covers their files.
	Plugins []plugins.Plugin `json:"plugins,omitempty"`
}

// Finding is one failed or unknown observation of a control.
type Finding struct {
	Control  string `json:"control"`
	Severity string `json:"severity"`
	Outcome  string `json:"outcome"`
	Source   string `json:"source"`
	Want     string `json:"want,omitempty"`
	Got      string `json:"got,omitempty"`
}

// add adds the result of a check.
func (i *Inspection) add(id string, v Verdict, where, message string, args ...any) *Check {
	err := fmt.Errorf(message, args...)
	i.Checks = append(i.Checks, Check{ID: id, Verdict: v, Where: where, Message: err.Error(), Hint: hints.Of(err)})
	return &i.Checks[len(i.Checks)-1]
}

// result adds a failure with the text of err, or a pass with the message.
func (i *Inspection) result(id, where string, err error, message string, args ...any) {
	if err != nil {
		i.add(id, Fail, where, "%w", err)
		return
	}
	i.add(id, Pass, where, message, args...)
}

// finish computes the verdict from all checks, and replaces nil lists so that they are [] in JSON.
func (i *Inspection) finish() {
	i.Schema, i.Verdict = Schema, Pass
	has := func(v Verdict) bool {
		return slices.ContainsFunc(i.Checks, func(c Check) bool { return c.Verdict == v })
	}
	switch {
	case has(Fail):
		i.Verdict = Fail
	case has(Unknown), !has(Pass):
		i.Verdict = Unknown
	}
	if r := i.Root; r != nil {
		r.Privileged, r.Enabled, r.Listening = filled(r.Privileged), filled(r.Enabled), filled(r.Listening)
		r.Directories, r.Packages, r.SBOMs = filled(r.Directories), filled(r.Packages), filled(r.SBOMs)
	}
	if h := i.Hardening; h != nil {
		h.Failed = filled(h.Failed)
	}
	if v := i.Verity; v != nil {
		v.Expected = filled(v.Expected)
	}
	i.Checks = filled(i.Checks)
}

func filled[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}
