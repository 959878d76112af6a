package sbom_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image/sbom"
)

func inventory(content []byte) (sbom.Inventory, error) {
	s, err := sbom.Read(content)
	if err != nil {
		return sbom.Inventory{}, err
	}
	return s.Inventory()
}

var inAnyOrder = cmp.Options{
	cmpopts.IgnoreFields(sbom.Package{}, "License", "URL"),
	cmpopts.SortSlices(func(a, b sbom.Package) bool { return a.Name < b.Name }),
	cmpopts.SortSlices(func(a, b sbom.Program) bool { return a.Path < b.Path }),
	cmpopts.SortSlices(func(a, b sbom.Module) bool { return a.Path < b.Path }),
}

func TestInventoryComesBackFromBothFormats(t *testing.T) {
	want := bill(t)
	want.Packages[2].Source, want.Packages[2].SourceVersion = "linux", "6.12.48-1"
	for name, content := range documents(t, bill(t)) {
		got, err := inventory(content)
		if diff := cmp.Diff(want, got, inAnyOrder); err != nil || diff != "" {
			t.Errorf("%s: %v\n%s", name, err, diff)
		}
		for old, message := range map[string]string{
			"strongroom-imagebuild": "imagebuild did not write", "debian-13": "unsupported distribution", "pkg:deb/": "no packages",
		} {
			_, err := inventory(bytes.ReplaceAll(content, []byte(old), []byte("other")))
			if err == nil || !strings.Contains(hints.Render(err), message) {
				t.Errorf("%s without %s: got %v, want %q", name, old, err, message)
			}
		}
	}
}

func TestOldSBOMsGiveTheirInventoryWithoutRemovedPackages(t *testing.T) {
	want := sbom.Inventory{
		Name: "strongroom", Version: "1.4.0", Distribution: "debian/trixie", Created: time.Unix(1_700_000_000, 0),
		Packages: []sbom.Package{
			{Name: "libssl3t64", Version: "3.5.1-1", Architecture: "amd64", Source: "openssl", SourceVersion: "3.5.1-1"},
			{
				Name: "linux-image-6.12.48+deb13-cloud-amd64", Version: "6.12.48-1", Architecture: "amd64",
				Source: "linux-signed-amd64", SourceVersion: "6.12.48+1",
			},
		},
		Programs: []sbom.Program{{
			Path: "/usr/bin/vault", SHA256: strings.Repeat("1", 64), Main: sbom.Module{Path: "github.com/hashicorp/vault"},
			Modules: []sbom.Module{{Path: "github.com/Azure/go-ntlmssp", Version: "v0.1.0"}, {Path: "stdlib", Version: "1.25.4"}},
		}},
	}
	for _, name := range []string{sbom.SPDXName, sbom.CycloneDXName} {
		content, err := os.ReadFile(filepath.Join("testdata", "released", name))
		if err != nil {
			t.Fatal(err)
		}
		got, err := inventory(content)
		if diff := cmp.Diff(want, got, inAnyOrder); err != nil || diff != "" {
			t.Errorf("%s: %v\n%s", name, err, diff)
		}
	}
}

func TestUpstreamOfASignedKernelIsTheUnsignedOne(t *testing.T) {
	for source, want := range map[string]string{
		"linux-signed-amd64": "linux 1-1", "linux-signed-arm64": "linux 1-1", "linux-signed-6.12-amd64": "linux-6.12 1-1",
		"linux-base": "linux-base 1+1",
	} {
		name, version := sbom.Package{Version: "1-1", Source: source, SourceVersion: "1+1"}.Upstream()
		if got := name + " " + version; got != want {
			t.Errorf("%s: got %s, want %s", source, got, want)
		}
	}
}
