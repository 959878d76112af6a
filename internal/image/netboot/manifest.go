// Package netboot writes, verifies and serves netboot bundles: the files from which machines boot over the network, with an iPXE script, signatures and a
// manifest. internal/image bakes kernel, initrd and root.
package netboot

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"regexp"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/strictjson"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node/install"
)

// Files with a fixed name; the names of all others contain their digest.
const (
	ManifestName = "manifest.json"
	ScriptName   = "boot.ipxe"
	HTTPBootName = "boot.efi"
)

// Schema versions the manifest.
const Schema = "strongroom.netboot/v1"

// Role is the purpose of a file in a bundle.
type Role string

const (
	UnifiedKernel Role = "uki"       // kernel, initrd and root in one EFI program
	Kernel        Role = "kernel"    // for BIOS
	Initrd        Role = "initrd"    // for BIOS, without the root
	Root          Role = "root"      // for BIOS: a second initrd with the root and its hash tree, or with the installer's drivers
	Disk          Role = "disk"      // disk image, if the machine installs it
	PackedDisk    Role = "disk-zstd" // its compressed copy, named like it with the suffix .zst
	Signature     Role = "signature" // detached CMS signature, named like the file with the suffix .sig
	Script        Role = "script"
	HTTPBoot      Role = "http-boot" // the unified kernel image under a name that a DHCP server can keep
)

// stems are the parts of a file name before and after the digest.
var stems = map[Role][2]string{
	UnifiedKernel: {"netboot-", ".efi"}, Kernel: {"vmlinuz-", ""}, Initrd: {"initrd-", ".img"}, Root: {"root-", ".cpio"},
	Disk: {"disk-", ".img"},
}

// Manifest describes a bundle in the file manifest.json.
type Manifest struct {
	Schema       string `json:"schema"`
	Name         string `json:"name"`                   // IMAGE_ID
	Version      string `json:"version"`                // IMAGE_VERSION
	Profile      string `json:"profile"`                // "vault/metal"
	RootHash     string `json:"root_hash"`              // dm-verity, hex; the same as that of the disk image
	Architecture string `json:"architecture,omitempty"` // of the processor, empty for amd64
	Kernel       string `json:"kernel"`                 // release
	CommandLine  string `json:"command_line"`           // of the kernel, in the unified kernel image and in the script
	Signed       bool   `json:"signed"`                 // whether the script verifies signatures
	Files        []File `json:"files"`                  // all files except the manifest
}

// File is one file of a bundle.
type File struct {
	Role   Role   `json:"role"`
	Name   string `json:"name"`
	Size   int64  `json:"size"`   // bytes
	SHA256 string `json:"sha256"` // hex
}

// NameOf returns a file name with the digest in it, so that a script never loads a file of another image from an incomplete upload or a cache.
func NameOf(role Role, digest string) string {
	return stems[role][0] + digest[:16] + stems[role][1]
}

// File returns the file with a role.
func (m Manifest) File(role Role) File {
	for _, f := range m.Files {
		if f.Role == role {
			return f
		}
	}
	return File{}
}

var (
	fileName  = regexp.MustCompile(`^[a-z0-9][a-z0-9.-]{0,127}$`)
	hexDigest = regexp.MustCompile(`^[0-9a-f]{64}$`)
)

// parseManifest parses and validates a manifest.
func parseManifest(text []byte) (Manifest, error) {
	var m Manifest
	if err := strictjson.Document(text, &m); err != nil {
		return Manifest{}, err
	}
	if m.Schema != Schema {
		return Manifest{}, fmt.Errorf("unsupported schema %q, want %s", m.Schema, Schema)
	}
	if !hexDigest.MatchString(m.RootHash) {
		return Manifest{}, fmt.Errorf("invalid root hash %q", m.RootHash)
	}
	if m.Architecture != "" && !fileName.MatchString(m.Architecture) {
		return Manifest{}, fmt.Errorf("invalid architecture %q", m.Architecture)
	}
	seen := map[string]bool{ManifestName: true}
	once := map[Role]bool{}
	for _, f := range m.Files {
		if !fileName.MatchString(f.Name) || seen[f.Name] || !hexDigest.MatchString(f.SHA256) || f.Size < 0 {
			return Manifest{}, fmt.Errorf("file %q: invalid name, size or SHA-256", f.Name)
		}
		seen[f.Name] = true
		switch _, named := stems[f.Role]; {
		case named && f.Name != NameOf(f.Role, f.SHA256), f.Role == Script && f.Name != ScriptName,
			f.Role == HTTPBoot && f.Name != HTTPBootName,
			f.Role == PackedDisk && f.Name != m.File(Disk).Name+install.PackedSuffix:
			return Manifest{}, fmt.Errorf("file %s: invalid name for role %s", f.Name, f.Role)
		case f.Role == Signature:
			continue
		case !named && f.Role != Script && f.Role != HTTPBoot && f.Role != PackedDisk:
			return Manifest{}, fmt.Errorf("unknown role %q", f.Role)
		case once[f.Role]:
			return Manifest{}, fmt.Errorf("more than one file with role %s", f.Role)
		}
		once[f.Role] = true
	}
	for _, role := range []Role{UnifiedKernel, Kernel, Initrd, Root, Script} {
		if !once[role] {
			return Manifest{}, fmt.Errorf("no file with role %s", role)
		}
	}
	if once[HTTPBoot] && m.File(HTTPBoot).SHA256 != m.File(UnifiedKernel).SHA256 {
		return Manifest{}, fmt.Errorf("%s is not the unified kernel image", HTTPBootName)
	}
	return m, nil
}

const manifestLimit = 1 << 20

// Verify verifies a bundle: the manifest, size and digest of each file, and the iPXE script.
func Verify(ctx context.Context, bundle fs.FS) (Manifest, error) {
	text, err := readLimited(bundle, ManifestName)
	if err != nil {
		return Manifest{}, err
	}
	m, err := parseManifest(text)
	if err != nil {
		return Manifest{}, fmt.Errorf("invalid %s: %w", ManifestName, err)
	}
	var errs []error
	for _, f := range m.Files {
		if err := verifyFile(ctx, bundle, f); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", f.Name, err))
		}
	}
	if len(errs) > 0 {
		return Manifest{}, fmt.Errorf("files do not match %s: %w", ManifestName, errors.Join(errs...))
	}
	script, err := readLimited(bundle, ScriptName)
	if err != nil {
		return Manifest{}, err
	}
	if err := CheckScript(script, m); err != nil {
		return Manifest{}, fmt.Errorf("%s: %w", ScriptName, err)
	}
	return m, nil
}

func verifyFile(ctx context.Context, bundle fs.FS, want File) error {
	f, err := bundle.Open(want.Name)
	if err != nil {
		return err
	}
	defer f.Close()
	got, size, err := digest.Of(ctx, f)
	if err != nil {
		return err
	}
	if size != want.Size {
		return fmt.Errorf("size is %d bytes, want %d", size, want.Size)
	}
	if got != want.SHA256 {
		return fmt.Errorf("SHA-256 is %s, want %s", got, want.SHA256)
	}
	return nil
}

func readLimited(bundle fs.FS, name string) ([]byte, error) {
	f, err := bundle.Open(name)
	if err != nil {
		return nil, fmt.Errorf("cannot read the bundle: %w", err)
	}
	defer f.Close()
	content, err := text.ReadAll(f, manifestLimit)
	if err != nil {
		return nil, fmt.Errorf("cannot read %s: %w", name, err)
	}
	return content, nil
}
