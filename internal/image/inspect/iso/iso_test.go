package iso

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// volume returns what xorriso makes of a small FAT file system, and that file system.
func volume(t testing.TB, boot string) (iso, fat []byte) {
	t.Helper()
	dir := t.TempDir()
	cmd := exec.Command("sh", "-c", "/sbin/mkfs.vfat -C fat 64 && xorriso -outdev stdio:iso -padding 0 -map fat /fat "+boot+" -commit")
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	iso, err := os.ReadFile(filepath.Join(dir, "iso"))
	if err != nil {
		t.Fatal(err)
	}
	if fat, err = os.ReadFile(filepath.Join(dir, "fat")); err != nil {
		t.Fatal(err)
	}
	return iso, fat
}

const forUEFI = "-boot_image any efi_path=/fat"

func TestESPIsTheBootImage(t *testing.T) {
	iso, fat := volume(t, forUEFI)
	if !Detect(bytes.NewReader(iso)) || Detect(bytes.NewReader(fat)) {
		t.Error("Detect does not tell an ISO from a FAT file system")
	}
	esp, err := ESP(bytes.NewReader(iso), int64(len(iso)))
	if err != nil {
		t.Fatal(err)
	}
	if got, err := io.ReadAll(esp); err != nil || !bytes.Equal(got, fat) {
		t.Errorf("got %d bytes that differ from the %d of the boot image: %v", len(got), len(fat), err)
	}
}

func TestESPRefusesOtherVolumes(t *testing.T) {
	good, _ := volume(t, forUEFI)
	data, _ := volume(t, "")
	bios, _ := volume(t, "-boot_image any bin_path=/fat")
	for want, iso := range map[string][]byte{"truncated": good[:40*block], "not bootable": data, "entry for UEFI": bios} {
		if _, err := ESP(bytes.NewReader(iso), int64(len(iso))); err == nil || !strings.Contains(hints.Render(err), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}

func FuzzESP(f *testing.F) {
	good, _ := volume(f, forUEFI)
	f.Add(good)
	f.Fuzz(func(t *testing.T, iso []byte) {
		esp, err := ESP(bytes.NewReader(iso), int64(len(iso)))
		if err != nil {
			return
		}
		if n, err := io.Copy(io.Discard, esp); err != nil || n != esp.Size() {
			t.Errorf("the boot image has %d of %d bytes: %v", n, esp.Size(), err)
		}
	})
}

// ESP reads four blocks of a volume of any size.
func BenchmarkESP(b *testing.B) {
	iso, _ := volume(b, forUEFI)
	for b.Loop() {
		if _, err := ESP(bytes.NewReader(iso), int64(len(iso))); err != nil {
			b.Fatal(err)
		}
	}
}
