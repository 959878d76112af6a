//go:build boot && slow

package boot

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/plugins"
	"github.com/strongroom/strongroom/internal/catalogue/report"
)

// softHSMControls tell the library where its configuration is, as docs/operate/seals.md#use-an-hsm-or-a-key-server does.
const softHSMControls = `family: site
controls:
  - id: site-hsm-environment
    title: The PKCS#11 library finds its configuration
    severity: must
    stage: boot
    guide: [B16]
    rationale: The library reads the path of its configuration from the environment.
    fix: bake the image again
    resources:
      - unit_property:
          unit: ${server.unit}
          name: hsm
          section: Service
          properties: {Environment: SOFTHSM2_CONF=/opt/hsm/softhsm2.conf}
`

const softHSMLibrary = "/opt/hsm/libsofthsm2.so"

// addSoftHSM prepares an image for the seal pkcs11, with locked memory. Only builds of the servers that the tests cannot
// get support that seal. A dynamically linked plugin takes their place.
func (r *recipe) addSoftHSM(t *testing.T) {
	library, err := os.ReadFile("/usr/lib/softhsm/libsofthsm2.so")
	if err != nil {
		t.Fatalf("%v: install the package libsofthsm2", err)
	}
	r.plugin = filepath.Join(t.TempDir(), "example")
	build := exec.CommandContext(t.Context(), "go", "build", "-trimpath", "-ldflags=-s -w", "-o", r.plugin, ".")
	build.Dir = "../../../tools/vault-plugin-example"
	build.Env = append(os.Environ(), "CGO_ENABLED=1", "GOWORK=off")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build the plugin with cgo: %v\n%s", err, out)
	}
	r.packages = append(r.packages, "libstdc++6")
	r.controls = softHSMControls
	maps.Copy(r.parameters, map[string]string{
		"memory_lock":            "on",
		plugins.LibraryParameter: softHSMLibrary,
		plugins.FilesParameter:   "/opt/hsm/softhsm2.conf /etc/ssl/openssl.cnf",
		plugins.DevicesParameter: "/dev/tpmrm0",
	})
	r.drift = append(r.drift,
		overlay.Fragment{Path: softHSMLibrary, Mode: 0o644, Content: library},
		overlay.File("/opt/hsm/softhsm2.conf", "directories.tokendir = /var/lib/vault/tmp\n"))
}

// useSoftHSM has the plugin load the library, keep a token on the data partition, encrypt with it, and open the TPM as
// the module's device.
func useSoftHSM(t *testing.T, server *vault.Client, document *report.Document) {
	t.Helper()
	requireOutcome(t, document, control.Pass, "pkcs11-library-baked", "pkcs11-restarts-spaced")
	useExample(t, server, bakedExample(t, document))
	if status := readField(t, server, "first/process", "status"); !regexp.MustCompile(`VmLck:\s+[1-9]`).MatchString(status) {
		t.Errorf("the plugin has not locked its memory:\n%s", status)
	}
	const text = "sixteen bytes..."
	answer, err := server.Logical().WriteWithContext(t.Context(), "first/token",
		map[string]any{"library": softHSMLibrary, "device": "/dev/tpmrm0", "text": text})
	if err != nil || answer.Data["text"] != text {
		t.Errorf("encrypt and decrypt with the token: %+v, %v", answer, err)
	}
}
