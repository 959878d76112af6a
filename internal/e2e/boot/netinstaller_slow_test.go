//go:build boot && slow

package boot

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/netboot"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// addInstaller makes the netboot bundle an installer, which downloads the image from an [imageServer] of the site.
func (r *recipe) addInstaller(s site) {
	r.formats = []string{image.FormatRaw, image.FormatNetboot}
	r.parameters["node_config_ca"] = string(s.authority.CA())
	r.netboot = image.Netboot{InstallDisk: "id:virtio-data", InstallURL: "https://host.lab:8443/images"}
}

func imageServer(dir string) http.Handler {
	return http.StripPrefix("/images/", http.FileServer(http.Dir(filepath.Join(dir, image.FormatNetboot))))
}

// installerOf returns the path of the program that the firmware loads, which must be small enough for that.
func installerOf(t *testing.T, dir string) string {
	t.Helper()
	const firmwareLimit = 80_000_000
	program := bundleOf(t, dir).File(netboot.UnifiedKernel)
	if program.Size > firmwareLimit {
		t.Errorf("the firmware loads %d bytes, want at most %d", program.Size, firmwareLimit)
	}
	return filepath.Join(dir, image.FormatNetboot, program.Name)
}

// requireShownOnce reads both serial ports of an installer. It writes to the second as it does to the screen.
func requireShownOnce(t *testing.T, installer *imagelab.Node, texts ...string) {
	t.Helper()
	for _, port := range []string{installer.ConsoleLog(), installer.Config().SecondSerial} {
		shown := string(must.Get(os.ReadFile(port)))
		for _, text := range texts {
			if n := strings.Count(shown, text); n != 1 {
				t.Errorf("%s shows %q %d times", filepath.Base(port), text, n)
			}
		}
	}
}

// requireOwnEntryFirst checks that the firmware has tried nothing before the installer's boot entry.
func requireOwnEntryFirst(t *testing.T, console string) {
	t.Helper()
	attempt := regexp.MustCompile(`(BdsDxe: |>>Start ).*`).FindString(console)
	if !strings.Contains(attempt, `"Strongroom"`) || strings.Contains(attempt, "failed") {
		t.Errorf("the firmware's first attempt is %q", attempt)
	}
}
