//go:build bake && slow

package image

import (
	"bytes"
	"debug/pe"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/strongroom/strongroom/internal/base/disk/gpt"
)

// The firmware of an arm64 machine finds its program, and the program the root.
func TestBakeARM64(t *testing.T) {
	spec := smallSpec(t)
	spec.Architecture = ARM64
	r := bake(t, spec)
	if r.Architecture != ARM64 || r.Partitions[1].Type != gpt.TypeRootARM64 || r.Partitions[2].Type != gpt.TypeRootVerityARM64 {
		t.Errorf("architecture %s, partitions %+v", r.Architecture, r.Partitions)
	}
	kernel := filepath.Join(t.TempDir(), "linux.efi")
	tool(t, "mcopy", "-i", filepath.Join(r.Dir, "disk.raw")+"@@"+strconv.FormatInt(r.Partitions[0].Start, 10), "::/EFI/BOOT/BOOTAA64.EFI", kernel)
	program, err := pe.Open(kernel)
	if err != nil {
		t.Fatal(err)
	}
	defer program.Close()
	if program.Machine != pe.IMAGE_FILE_MACHINE_ARM64 {
		t.Errorf("the unified kernel image is for machine %#x", program.Machine)
	}
	release, err := program.Section(".osrel").Data()
	if err != nil || !bytes.Contains(release, []byte("\nARCHITECTURE=arm64\n")) {
		t.Errorf("os-release: %v\n%s", err, release)
	}
	if _, err := os.Stat(filepath.Join(r.Dir, "netboot", r.Netboot.Files[0].Name)); err != nil || r.Netboot.Architecture != ARM64 {
		t.Errorf("netboot bundle for %q: %v", r.Netboot.Architecture, err)
	}
}
