//go:build boot && slow

package boot

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/inspect"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

// The medium is a USB drive, for which the image has no driver, and the firmware enforces Secure Boot.
func TestISOInstallsOnceAndTheDiskBoots(t *testing.T) {
	t.Parallel()
	formats := []string{image.FormatOVA, image.FormatISO}
	if err := bake(t.Context(), recipe{name: "iso", formats: formats}); err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(workDir, "iso")
	for _, name := range []string{dir, filepath.Join(dir, "disk.iso")} {
		found, err := inspect.Inspect(t.Context(), name, inspect.Options{})
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range found.Checks {
			if c.Verdict == inspect.Fail {
				t.Errorf("inspect %s: %+v", name, c)
			}
		}
	}
	disk, err := qemu.NewEmptyDisk(t.Context(), t.TempDir(), "data", 5<<30)
	if err != nil {
		t.Fatal(err)
	}
	withMedium := qemu.Config{
		CD: filepath.Join(dir, "disk.iso"), Extra: []*qemu.Disk{disk}, SecureBoot: enrolled(t, dir), UUID: qemu.NewUUID(),
		SecondSerial: filepath.Join(t.TempDir(), "serial"),
	}
	installer := start(t, withMedium)
	log := installer.ConsoleLog()
	requireDown(t, installer)
	console, err := os.ReadFile(log)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(console), "installed to /dev/vda") {
		t.Fatal("the machine has restarted without an installation")
	}
	if !regexp.MustCompile(`\] hostcheck\[\d+\]: hostcheck: writing the image`).Match(console) {
		t.Error("the journal has not copied the messages of the installer to the main console")
	}
	// The installer writes to this port as it does to the screen.
	if shown, err := os.ReadFile(withMedium.SecondSerial); err != nil || !strings.Contains(string(shown), "hostcheck: writing the image") {
		t.Errorf("the second serial port does not show the messages of the installer: %v", err)
	}
	if strings.Contains(string(console), "systemd-networkd.service") {
		t.Error("the installer has started the network")
	}
	installer.Close()

	// The digest of the disk does change, because the firmware restores the backup of the partition table.
	again := start(t, withMedium)
	awaitShown(t, again, installTimeout, "/dev/vda has this image already")
	if console, err = os.ReadFile(again.ConsoleLog()); err != nil || strings.Contains(string(console), "writing the image") {
		t.Errorf("the second boot of the medium has written the image again, or its console is lost: %v", err)
	}
	again.Close()

	node := start(t, qemu.Config{Disk: disk, SecureBoot: enrolled(t, dir), UUID: withMedium.UUID})
	if document := verdictOf(t, node); document.Verdict != check.Pass {
		t.Error(&imagelab.VerdictError{Report: document})
	}
	powerOff(t, node)
}
