package image

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
)

func goodSpec() Spec {
	return Spec{
		Name: "vault-node", Version: "2026.11.1", Distribution: "debian/trixie", Architecture: AMD64, Formats: []string{FormatRaw},
		Epoch: time.Unix(1_700_000_000, 0), OutputDir: "out/image", CacheDir: "/var/cache/strongroom",
		Binaries: []Binary{{Source: "vault", Path: "/usr/bin/vault"}},
	}
}

func TestValidateAcceptsAGoodSpec(t *testing.T) {
	if errs := Validate(goodSpec()); len(errs) > 0 {
		t.Error(errs)
	}
}

func TestValidateNamesTheField(t *testing.T) {
	for _, c := range []struct {
		field, says string
		change      func(*Spec)
	}{
		{"Name", "image id", func(s *Spec) { s.Name = "Vault Node" }},
		{"Version", "image version", func(s *Spec) { s.Version = "" }},
		{"Distribution", "debian/bookworm, debian/trixie", func(s *Spec) { s.Distribution = "debian/sid" }},
		{"Architecture", "amd64, arm64", func(s *Spec) { s.Architecture = "riscv64" }},
		{"Mirror", "not an http", func(s *Spec) { s.Mirror = "ftp://example.org/debian" }},
		{"Mirror", "separator", func(s *Spec) { s.Mirror = "http://example.org/debian main [trusted=yes]" }},
		{"Snapshot", "want a timestamp like", func(s *Spec) { s.Snapshot = "2026-01-31" }},
		{"Snapshot", "no such date", func(s *Spec) { s.Snapshot = "20260231T000000Z" }},
		{"Packages", "not a package name", func(s *Spec) { s.Packages = []string{"--allow-downgrades"} }},
		{"Packages", "never in the image", func(s *Spec) { s.Packages = []string{"perl-base"} }},
		{"Binaries", "absolute, clean path", func(s *Spec) { s.Binaries[0].Path = "/usr/../vault" }},
		{"Binaries", "no source", func(s *Spec) { s.Binaries[0].Source = "" }},
		{"Binaries", "listed twice", func(s *Spec) { s.Binaries = append(s.Binaries, s.Binaries[0]) }},
		{"Binaries", "not a SHA-256", func(s *Spec) { s.Binaries[0].SHA256 = "abc" }},
		{"Formats", "no format", func(s *Spec) { s.Formats = nil }},
		{"Formats", "want one of raw, qcow2, vmdk, vhd, raw.tar.gz", func(s *Spec) { s.Formats = []string{"vdi"} }},
		{"Formats", "requires a disk format", func(s *Spec) { s.Formats, s.Netboot.DataDisk = []string{FormatNetboot}, "id:x" }},
		{"Netboot", "invalid disk selector", func(s *Spec) { s.Formats = append(s.Formats, FormatNetboot) }},
		{"Netboot", "signing_certificate", func(s *Spec) {
			s.Formats = append(s.Formats, FormatNetboot)
			s.Netboot = Netboot{DataDisk: "id:x", KeyFile: "key.pem"}
		}},
		{"Netboot", "data_disk conflicts with install_disk", func(s *Spec) {
			s.Formats = append(s.Formats, FormatNetboot)
			s.Netboot = Netboot{DataDisk: "id:x", InstallDisk: "id:x", InstallURL: "https://images.example.net/"}
		}},
		{"Netboot", "install_disk: invalid disk selector", func(s *Spec) {
			s.Formats = append(s.Formats, FormatNetboot)
			s.Netboot = Netboot{InstallURL: "https://images.example.net/"}
		}},
		{"Netboot", "install_url: invalid URL \"http://images.example.net/\"", func(s *Spec) {
			s.Formats = append(s.Formats, FormatNetboot)
			s.Netboot = Netboot{InstallDisk: "id:x", InstallURL: "http://images.example.net/"}
		}},
		{"DataSize", "negative", func(s *Spec) { s.DataSize = -1 }},
		{"Epoch", "1980", func(s *Spec) { s.Epoch = time.Time{} }},
		{"OutputDir", "empty", func(s *Spec) { s.OutputDir = "" }},
		{"CacheDir", "must not be replaced", func(s *Spec) { s.CacheDir = "/" }},
	} {
		t.Run(c.field+" "+c.says, func(t *testing.T) {
			s := goodSpec()
			c.change(&s)
			errs := Validate(s)
			if len(errs) != 1 {
				t.Fatalf("got %v, want one error", errs)
			}
			var f *FieldError
			if !errors.As(errs[0], &f) || f.Field != c.field || !strings.Contains(hints.Render(errs[0]), c.says) {
				t.Errorf("got %q, want field %s and %q", errs[0], c.field, c.says)
			}
		})
	}
}

func TestValidateReportsAllAtOnce(t *testing.T) {
	var fields []string
	for _, err := range Validate(Spec{}) {
		if f, ok := errors.AsType[*FieldError](err); ok {
			fields = append(fields, f.Field)
		}
	}
	want := []string{"Architecture", "CacheDir", "Distribution", "Epoch", "Formats", "Name", "OutputDir", "Version"}
	if !slices.Equal(fields, want) {
		t.Errorf("an empty spec is wrong in %v, want %v", fields, want)
	}
}

func TestHardwareHasItsDrivers(t *testing.T) {
	for _, name := range Distributions() {
		for _, architecture := range Architectures() {
			s := Spec{Distribution: name, Architecture: architecture}
			cloud := packagesOf(s)
			s.Hardware = true
			metal := packagesOf(s)
			if !slices.Contains(cloud, "linux-image-cloud-"+architecture) || !slices.Contains(metal, "linux-image-"+architecture) || len(cloud) != len(metal) {
				t.Errorf("%s, %s: %q, and for hardware %q", name, architecture, cloud, metal)
			}
		}
	}
}

// What ships the journal is in images that ask for it and in no other: with it come libraries that speak to the network.
func TestShipperIsAskedFor(t *testing.T) {
	const shipper = "systemd-journal-remote"
	for _, name := range Distributions() {
		if packages := packagesOf(Spec{Distribution: name}); slices.Contains(packages, shipper) {
			t.Errorf("%s: %q", name, packages)
		}
		if packages := packagesOf(Spec{Distribution: name, ShipsLogs: true}); !slices.Contains(packages, shipper) {
			t.Errorf("%s, with a shipper: %q", name, packages)
		}
	}
}

func TestNothingOfTheImageIsBakeOnly(t *testing.T) {
	for name, d := range distributions {
		for _, p := range d.runtime {
			if slices.Contains(bakeOnly, p) {
				t.Errorf("%s: %s is both in the image and removed", name, p)
			}
		}
		for _, p := range d.bakeTime {
			if !slices.Contains(bakeOnly, p) {
				t.Errorf("%s: %s is there for the bake only, but not removed", name, p)
			}
		}
	}
}
