package builder

import (
	"cmp"
	"crypto"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/packer-plugin-sdk/template/config"

	"github.com/strongroom/strongroom/internal/base/bytesize"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/distribution"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/leaks"
	"github.com/strongroom/strongroom/internal/image/scan"
	"github.com/strongroom/strongroom/internal/node/install"
	"github.com/strongroom/strongroom/internal/plugin/packer"
)

// plan is a valid configuration, for internal/image and for the steps around it.
type plan struct {
	spec           image.Spec
	baselineDigest string
	overlayDigest  string
	hostcheck      string        // "" until the build starts, unless the template has it
	scan           *scan.Options // nil without a scan
	boot           *bootPlan
	signing        *signingPlan
	warnings       []string
}

// signingPlan is how the bake's statement is signed.
type signingPlan struct {
	key        crypto.Signer // nil until the build starts
	validUntil time.Time     // zero: forever
}

// bootPlan is the machine of the boot test.
type bootPlan struct {
	memory  int64 // bytes
	cpus    int
	timeout time.Duration
}

// layout is that of all images of this builder, which owns the disk and the boot chain.
const layout = distribution.Immutable

func (c *Config) decode(raws ...any) error {
	return config.Decode(c, &config.DecodeOpts{
		PluginType:         ID,
		Interpolate:        true,
		InterpolateContext: &c.ctx,
	}, raws...)
}

// plan fills in the defaults and checks everything that does not depend on this machine.
func (c *Config) plan(load func() (*baseline.Catalogue, error)) (plan, error) {
	var wrong packer.Errors

	c.Distribution = cmp.Or(c.Distribution, "debian/trixie")
	c.Architecture = cmp.Or(c.Architecture, image.AMD64)
	c.Defaults(&wrong)
	c.DataPartitionSize = cmp.Or(c.DataPartitionSize, c.defaultSizes().data)
	c.OutputDirectory = cmp.Or(c.OutputDirectory, "output-"+c.PackerBuildName)
	c.CacheDirectory = cmp.Or(c.CacheDirectory, packer.CacheDir("image"))
	if c.Formats == nil {
		c.Formats = []string{image.FormatRaw, image.FormatQCOW2}
	}

	dataSize, err := bytesize.ParseBinary(c.DataPartitionSize)
	if err != nil {
		wrong.Add("data_partition_size", "%w", err)
	}
	epoch, err := image.SourceDateEpoch(c.Snapshot)
	if err != nil {
		wrong.Add("environment", "%w", err)
	}

	packages, err := image.PackageNames(c.Packages)
	if err != nil {
		wrong.Add("packages", "%w", err)
	}
	if c.NetworkFirmware {
		packages = append(packages, image.NetworkFirmware(c.Distribution)...)
		if !strings.HasSuffix(c.Profile, "/metal") {
			wrong.Add("network_firmware", "only the kernel for physical machines has these drivers: set profile to \"vault/metal\" or \"openbao/metal\"")
		}
	}

	p := plan{hostcheck: c.Hostcheck, scan: c.Scan.plan(&wrong), boot: c.BootTest.plan(&wrong)}
	if c.Signing != nil {
		p.signing = &signingPlan{validUntil: c.Signing.Check(&wrong)}
	}
	p.spec = image.Spec{
		Name:           c.ImageName,
		Version:        c.ImageVersion,
		Distribution:   c.Distribution,
		Architecture:   c.Architecture,
		Mirror:         c.Mirror,
		SecurityMirror: c.SecurityMirror,
		Snapshot:       c.Snapshot,
		Packages:       packages,
		ShipsLogs:      c.Parameters[baseline.LogShipping] == baseline.JournalUpload,
		LockFile:       c.LockFile,
		Binaries:       slices.Concat(c.Programs(), c.planPlugins(&wrong)),
		Formats:        mainDiskFirst(c.Formats),
		Netboot:        c.Netboot.plan(),
		OVA:            c.OVA.plan(&wrong),
		ISO:            c.ISO.plan(),
		DataSize:       dataSize,
		SlotSize:       c.planSlots(&wrong),
		BlockSize:      c.BlockSize,
		Epoch:          epoch,
		OutputDir:      c.OutputDirectory,
		Replace:        c.PackerForce,
		CacheDir:       c.CacheDirectory,
	}
	for _, a := range c.AllowLeak {
		p.spec.AllowedLeaks = append(p.spec.AllowedLeaks, leaks.Allowance{Path: a.Path, Kind: a.Kind, Fingerprint: a.Fingerprint, Reason: a.Reason})
	}
	c.checkSpec(p.spec, &wrong)
	c.checkKeys(&wrong)
	for _, block := range []struct {
		format string
		set    bool
	}{{image.FormatNetboot, c.Netboot != nil}, {image.FormatOVA, c.OVA != nil}, {image.FormatISO, c.ISO != nil}} {
		if block.set && !slices.Contains(c.Formats, block.format) {
			wrong.Add(block.format, "has no effect without the format: add %q to formats", block.format)
		}
	}
	switch disk := c.Netboot.plan().InstallDisk; {
	case disk == install.RackDisk && c.Parameters["seed_keys"] == "":
		wrong.Add("netboot", "install_disk: there is no key to verify imagebuild rack with: set the parameter seed_keys")
	case disk != install.RackDisk && disk != "" && c.NodeConfigCA == "" && c.Parameters["node_config_ca"] == "":
		wrong.Add("netboot", "install_url: there is no CA certificate to verify its server with: set node_config_ca")
	}
	if p.boot != nil && c.isForContainers() {
		wrong.Add("boot_test", "an image for containers does not boot in a virtual machine: remove the block")
	}
	if p.boot != nil && len(c.Formats) > 0 && bootFormat(c.Formats) == "" {
		wrong.Add("boot_test", "%s cannot be booted: add raw, qcow2, vmdk or vhd to formats", strings.Join(c.Formats, " and "))
	}
	stated := c.Compile(load, layout, c.Distribution, &wrong)
	if err := wrong.Err(); err != nil {
		return plan{}, err
	}
	p.spec.Hardware = stated.Profile.Platform == "metal"
	p.spec.Profile, p.spec.Parameters = stated.Profile.Server+"/"+stated.Profile.Platform, stated.Profile.Parameters
	p.spec.Overlay, p.baselineDigest, p.overlayDigest = stated.Overlay, stated.Digest, stated.OverlayDigest
	p.warnings = stated.Notices
	return p, nil
}

func (c *Config) isForContainers() bool { return strings.HasSuffix(c.Profile, "/"+control.Container) }

type diskSizes struct{ data, slot string }

// defaultSizes gives a container a small disk, because its data is on its host, and the bake hashes every empty block.
func (c *Config) defaultSizes() diskSizes {
	if c.isForContainers() {
		return diskSizes{data: "1MiB", slot: "700MiB"}
	}
	return diskSizes{data: "4GiB", slot: "2GiB"}
}

// plan translates the block. What is missing is reported by image.Validate.
func (c *NetbootConfig) plan() image.Netboot {
	if c == nil {
		return image.Netboot{}
	}
	return image.Netboot{DataDisk: c.DataDisk, InstallDisk: c.InstallDisk, InstallURL: c.InstallURL, InstallVLAN: c.InstallVLAN,
		KeyFile: c.SigningKey, CertificateFile: c.SigningCertificate}
}

func (c *OVAConfig) plan(wrong *packer.Errors) image.OVA {
	if c == nil {
		return image.OVA{}
	}
	o := image.OVA{CPUs: c.CPUs, Description: c.Description}
	if c.Memory != "" {
		var err error
		if o.Memory, err = bytesize.ParseBinary(c.Memory); err != nil {
			wrong.Add("ova.memory", "%w", err)
		}
	}
	return o
}

func (c *ISOConfig) plan() image.ISO {
	if c == nil {
		return image.ISO{}
	}
	return image.ISO{InstallDisk: c.InstallDisk}
}

// mainDiskFirst puts the raw disk first: post-processors use the first file as the image.
func mainDiskFirst(formats []string) []string {
	sorted := slices.Clone(formats)
	if i := slices.Index(sorted, image.FormatRaw); i > 0 {
		sorted[0], sorted[i] = sorted[i], sorted[0]
	}
	return sorted
}

// bootFormat is the format that the boot test boots: the first that QEMU can open.
func bootFormat(formats []string) string {
	for _, f := range formats {
		if image.QEMUDriver(f) != "" {
			return f
		}
	}
	return ""
}

// attributeOf names the attribute that each field of an image.Spec comes from.
var attributeOf = map[string]string{
	"Name":           "image_name",
	"Version":        "image_version",
	"Architecture":   "architecture",
	"Mirror":         "mirror",
	"SecurityMirror": "security_mirror",
	"Snapshot":       "snapshot",
	"Packages":       "packages",
	"Formats":        "formats",
	"BlockSize":      "block_size",
	"Netboot":        "netboot",
	"OVA":            "ova",
	"ISO":            "iso",
	"SlotSize":       "slots",
	"DataSize":       "data_partition_size",
	"Epoch":          "environment: SOURCE_DATE_EPOCH",
	"OutputDir":      "output_directory",
	"CacheDir":       "cache_directory",
	"AllowedLeaks":   "allow_leak",
}

// checkSpec reports the errors of image.Validate, except those that were reported already.
func (c *Config) checkSpec(s image.Spec, wrong *packer.Errors) {
	for _, err := range image.Validate(s) {
		var field *image.FieldError
		if !errors.As(err, &field) {
			wrong.Add("strongroom-image", "%w", err)
			continue
		}
		if field.Field == "Binaries" || field.Field == "Distribution" || field.Field == "Version" && c.ImageVersion == "" || field.Field == "Epoch" && s.Epoch.IsZero() {
			continue
		}
		wrong.Add(cmp.Or(attributeOf[field.Field], field.Field), "%w", field.Err)
	}
}

// plan fills in the defaults of the machine. Without a block nothing is booted.
func (t *BootTestConfig) plan(wrong *packer.Errors) *bootPlan {
	if t == nil {
		return nil
	}
	p := &bootPlan{cpus: cmp.Or(t.CPUs, 2), timeout: cmp.Or(t.Timeout, 10*time.Minute)}
	if p.cpus < 1 {
		wrong.Add("boot_test.cpus", "%d is too few: set 1 or more", t.CPUs)
	}
	if p.timeout < time.Second {
		wrong.Add("boot_test.timeout", "%s is too short: set a duration such as \"10m\"", t.Timeout)
	}
	var err error
	if p.memory, err = bytesize.ParseBinary(cmp.Or(t.Memory, "1GiB")); err != nil {
		wrong.Add("boot_test.memory", "%w", err)
	} else if p.memory < 512<<20 {
		wrong.Add("boot_test.memory", "%s is too little to boot a node: set 512MiB or more", t.Memory)
	}
	return p
}

// generatedData is what provisioners read as build.NAME.
func (p plan) generatedData() map[string]any {
	return map[string]any{
		varImageName:      p.spec.Name,
		varImageVersion:   p.spec.Version,
		varBaselineDigest: p.baselineDigest,
		varOverlayDigest:  p.overlayDigest,
	}
}
