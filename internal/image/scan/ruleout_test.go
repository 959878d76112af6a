package scan

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/strongroom/strongroom/internal/image/inspect"
	"github.com/strongroom/strongroom/internal/image/sbom"
	"github.com/strongroom/strongroom/internal/image/scan/feed"
	"github.com/strongroom/strongroom/internal/image/scan/scantest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestKernelCodeIsRuledOutOnlyIfItWasCertainlyNotBuilt(t *testing.T) {
	const builtIn = "kernel/drivers/usb/core/usbcore.ko kernel/drivers/gpu/drm/drm.ko"
	for _, c := range []struct {
		architecture, builtIn, source string
		want                          bool
	}{
		{"amd64", builtIn, "arch/arm64/kvm/kvm.c", true},
		{"arm64", builtIn, "arch/x86/include/asm/page.h", true},
		{"amd64", builtIn, "sound/usb/card.c", true},
		{"amd64", builtIn, "drivers/usb/gadget/udc/core.c", true},
		{"amd64", builtIn, "drivers/gpu/drm/amd/display/dc.c", true},
		{"amd64", builtIn, "arch/x86/mm/fault.c", false},
		{"amd64", builtIn, "arch/Kconfig", false},
		{"arm64", builtIn, "arch/arm/xen/mm.c", false},
		{"", builtIn, "arch/arm64/mm/fault.c", false},
		{"amd64", builtIn, "sound/../mm/slub.c", false},
		{"amd64", builtIn, "include/sound/core.h", false},
		{"amd64", builtIn, "fs/iomap/iter.c", false},
		{"amd64", builtIn, "drivers/usb/host/pci-quirks.c", false},
		{"amd64", builtIn, "fs/f2fs/super.c", false}, // it was built, and deleted from the root
		{"amd64", "kernel/drivers/gpu/drm/amd/amdgpu/amdgpu.ko", "drivers/gpu/drm/amd/display/dc.c", false},
		{"arm64", "kernel/drivers/gpu/drm/xe/xe.ko", "drivers/gpu/drm/i915/display/intel_dp.c", false},
		{"amd64", "kernel/drivers/staging/wfx/wfx.ko", "drivers/net/wireless/silabs/wfx/sta.c", false},
		{"amd64", "updates/vendor.ko", "sound/usb/card.c", false},
		{"amd64", "", "sound/usb/card.c", false},
	} {
		tree := fstest.MapFS{
			"usr/lib/modules/6.12/modules.dep":     {Data: []byte("kernel/fs/ext4/ext4.ko.xz:\n")},
			"usr/lib/modules/6.12/modules.order":   {Data: []byte("kernel/fs/ext4/ext4.ko\nkernel/fs/f2fs/f2fs.ko\n")},
			"usr/lib/modules/6.12/modules.builtin": {Data: []byte(c.builtIn)},
		}
		k := must.Get(readKernel(t.Context(), c.architecture, controls{tree: tree}))
		if p := must.Get(k.excludes(c.source)); (p != proof{}) != c.want {
			t.Errorf("%+v: got %+v", c, p)
		}
	}
}

func TestWithoutTheDiskOnlyOtherArchitecturesAreRuledOut(t *testing.T) {
	advisories := []scantest.Advisory{
		{ID: "CVE-2099-0001", Ecosystem: trixie, Package: "linux", Files: []string{"arch/s390/mm/fault.c"}},
		{ID: "CVE-2099-0002", Ecosystem: trixie, Package: "linux", Files: []string{"arch/s390/mm/fault.c", "mm/gup.c"}},
		{ID: "CVE-2099-0003", Ecosystem: trixie, Package: "linux", Files: []string{"sound/usb/card.c"}},
	}
	dir := baked(t, inventory())
	for _, image := range []string{dir, filepath.Join(dir, sbom.SPDXName)} {
		r := mustScan(t, image, Options{Feeds: []string{scantest.Feed(t, advisories...)}, CVEList: scantest.CVEList(t, advisories...)})
		expect(t, r.Findings, "0001 kernel not_affected none", "0002 kernel affected none", "0003 kernel affected none")
		if text := written(t, WriteText, r); !bytes.Contains(text, []byte("without the image's disk")) {
			t.Errorf("the notice is missing:\n%s", text)
		}
		if vex := written(t, WriteVEX, r); !bytes.Contains(vex, []byte("vulnerable_code_not_present")) {
			t.Errorf("the statement is missing:\n%s", vex)
		}
	}
}

// The test's own program plays hostcheck, and the server cannot be read.
func TestGoPackageIsRuledOutOnlyInAProgramThatCertainlyLacksIt(t *testing.T) {
	const mod = "golang.org/x/mod"
	tree := fstest.MapFS{
		"usr/bin/hostcheck": {Data: must.Get(os.ReadFile(must.Get(os.Executable())))}, "usr/bin/vault": {Data: []byte("packed")},
	}
	for _, c := range []struct {
		module, packages, architectures string
		hostcheck, server               Status
	}{
		{mod, mod + "/sumdb/storage", "", NotAffected, Affected},
		{sbom.Stdlib, "net/smtp", "", NotAffected, Affected},
		{mod, mod + "/semver", "ppc64le", NotAffected, NotAffected},
		{mod, mod + "/semver", "ppc64le amd64", Affected, Affected},
		{mod, mod + "/sumdb/storage " + mod + "/semver", "", Affected, Affected},
		{mod, "", "", Affected, Affected},
		{mod, mod, "", Affected, Affected},
		{mod, mod + "/...", "", Affected, Affected},
		{mod, "semver", "", Affected, Affected},
		{"example.com/fork", "example.com/fork/semver", "", Affected, Affected},
		{sbom.Stdlib, "crypto/internal/moved", "", Affected, Affected},
		{sbom.Stdlib, "golang.org/x/net/bundled", "", Affected, Affected},
		{sbom.Stdlib, "math/bits", "", Affected, Affected}, // its functions are inlined
	} {
		b := inventory()
		for i := range b.Programs {
			b.Programs[i].Modules = []sbom.Module{{Path: c.module, Version: "v1.0.0"}}
		}
		var imports []feed.Import
		for path := range strings.FieldsSeq(c.packages) {
			imports = append(imports, feed.Import{Path: path, Architectures: strings.Fields(c.architectures)})
		}
		record := scantest.Advisory{ID: "CVE-2099-0001", Ecosystem: feed.Go, Package: c.module}.Record()
		record["affected"].([]scantest.Object)[0]["ecosystem_specific"] = scantest.Object{"imports": imports}
		r := mustScan(t, baked(t, b), Options{Feeds: []string{scantest.Zip(t, record)}})
		r.ruleOutUnlinked(tree)
		if r.Findings[0].Status != c.hostcheck || r.Findings[1].Status != c.server {
			t.Errorf("%+v: got %+v", c, r.Findings)
		}
		if stated := bytes.Contains(written(t, WriteVEX, r), []byte("pkg:golang/")); stated != (c.server == NotAffected) {
			t.Errorf("%+v: a statement about the module: %v", c, stated)
		}
	}
}

// grype knows the flaws of Go modules by GitHub's IDs.
func TestGrypeAppliesAStatementAboutAGoModule(t *testing.T) {
	const atGitHub = "GHSA-2222-3333-4444"
	a := scantest.Advisory{ID: "CVE-2099-0001", Ecosystem: feed.Go, Package: "golang.org/x/mod", Import: "golang.org/x/mod/sumdb/storage"}
	record := a.Record()
	record["aliases"] = []string{a.ID, atGitHub}
	b := inventory()
	b.Programs[1].Modules = []sbom.Module{{Path: a.Package, Version: "v1.0.0"}}
	dir := baked(t, b)
	r := mustScan(t, dir, Options{Feeds: []string{scantest.Zip(t, record)}})
	r.ruleOutUnlinked(fstest.MapFS{"usr/bin/hostcheck": {Data: must.Get(os.ReadFile(must.Get(os.Executable())))}})
	vex := filepath.Join(dir, VEXName)
	must.NoError(t, os.WriteFile(vex, written(t, WriteVEX, r), 0o644))

	grype := scantest.NewGrype(t, scantest.Advisory{ID: atGitHub, Ecosystem: feed.Go, Package: a.Package},
		scantest.Advisory{ID: "GHSA-5555-6666-7777", Ecosystem: feed.Go, Package: a.Package})
	found := grype.Scan(t, filepath.Join(dir, sbom.CycloneDXName), "--vex", vex).Findings
	if len(found) != 1 || strings.HasPrefix(found[0], atGitHub) {
		t.Errorf("grype finds %v, want only the other flaw", found)
	}
}

func TestOnlyTheDiskOfTheSBOMRulesOutALibrary(t *testing.T) {
	const library, own = "golang.org/x/mod", "github.com/strongroom/strongroom"
	b := inventory()
	b.Programs[1].Modules = []sbom.Module{{Path: library, Version: "v1.0.0"}}
	o := Options{Feeds: []string{scantest.Feed(t,
		scantest.Advisory{ID: "CVE-2099-0001", Ecosystem: feed.Go, Package: library, Import: library + "/sumdb/storage"},
		scantest.Advisory{ID: "CVE-2099-0002", Ecosystem: feed.Go, Package: own, Import: own + "/cmd/hostcheck"},
	)}}
	s := must.Get(open(t.Context(), baked(t, b), o))
	program := must.Get(os.ReadFile(must.Get(os.Executable())))
	for status, onDisk := range map[string][]byte{"not_affected": s.document, "affected": []byte("{}")} {
		s.tree = &inspect.Tree{FS: fstest.MapFS{sbomInTree: {Data: onDisk}, "usr/bin/hostcheck": {Data: program}}}
		r := s.compare(must.Get(readFeeds(t.Context(), o, s)), o)
		must.NoError(t, s.ruleOut(t.Context(), r, ""))
		expect(t, r.Findings, "0001 hostcheck "+status+" none", "0002 hostcheck undetermined none")
	}
}
