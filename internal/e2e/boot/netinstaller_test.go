//go:build boot

package boot

import (
	"bytes"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/inspect"
	"github.com/strongroom/strongroom/internal/image/netboot"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// installer is a netboot bundle that installs its image to disk, and the server of the image.
type installer struct {
	dir       string
	bundle    netboot.Manifest
	authority *imagelab.Authority
}

// newInstaller bakes a bundle under the test's name: each has a CA of its own.
func newInstaller(t *testing.T, r recipe) installer {
	t.Helper()
	r.name = strings.ReplaceAll(t.Name(), "/", "-")
	in := installer{authority: newAuthority(t), dir: filepath.Join(workDir, r.name, image.FormatNetboot)}
	r.version = "0.0.0-install"
	r.parameters = map[string]string{"node_config_ca": string(in.authority.CA())}
	r.formats = []string{image.FormatRaw, image.FormatNetboot}
	r.netboot.InstallDisk = "id:virtio-data"
	r.netboot.InstallURL = "https://host.lab:8443/images"
	must.NoError(t, bake(t.Context(), r))
	var err error
	in.bundle, err = netboot.Verify(t.Context(), os.DirFS(in.dir))
	must.NoError(t, err)
	return in
}

// installTimeout is for an emulated machine that decrypts, hashes and reads back 362 MiB on one processor.
const installTimeout = 20 * time.Minute

// requireDown waits until the guest restarts, which ends the machine.
func requireDown(t *testing.T, node *imagelab.Node) {
	t.Helper()
	select {
	case <-node.Done():
	case <-time.After(installTimeout):
		t.Fatalf("it has not restarted within %s: %s", installTimeout, node.LastLine())
	}
	t.Logf("it restarted %.0f s after power-on", node.Uptime().Seconds())
}

// medium writes the CD that a BMC would present.
func (in installer) medium(t *testing.T) string {
	program, err := os.ReadFile(filepath.Join(in.dir, in.bundle.File(netboot.UnifiedKernel).Name))
	must.NoError(t, err)
	medium, err := netboot.Medium(bytes.NewReader(program), int64(len(program)), "", nil)
	must.NoError(t, err)
	content, err := io.ReadAll(medium)
	must.NoError(t, err)
	name := filepath.Join(t.TempDir(), "installer.iso")
	must.NoError(t, os.WriteFile(name, content, 0o600))
	return name
}

// requireOwnEntryFirst checks that the firmware has tried nothing before the installer's boot entry.
func requireOwnEntryFirst(t *testing.T, console string) {
	t.Helper()
	attempt := regexp.MustCompile(`(BdsDxe: |>>Start ).*`).FindString(console)
	if !strings.Contains(attempt, `"Strongroom"`) || strings.Contains(attempt, "failed") {
		t.Errorf("the firmware's first attempt is %q", attempt)
	}
}

// The installer contains only a list of the image's files, and only a boot shows that the list is complete.
func TestInstallerWorksOnAVLANAndPutsTheDiskFirst(t *testing.T) {
	t.Parallel()
	installOnVLAN(t, recipe{})
}

func installOnVLAN(t *testing.T, r recipe) {
	const vlan, firmwareLimit = 70, 80_000_000
	r.netboot.InstallVLAN = vlan
	in := newInstaller(t, r)
	program, packed := in.bundle.File(netboot.UnifiedKernel), in.bundle.File(netboot.PackedDisk)
	t.Logf("the firmware loads %d bytes, and the installer %d", program.Size, packed.Size)
	if program.Size > firmwareLimit {
		t.Errorf("the firmware loads more than %d bytes", firmwareLimit)
	}
	in.requireInspectable(t)

	segment, lease := newSegment(t)
	segment.SetTrunk(lease, network.Trunk{VLAN: vlan, DHCP: true})
	serve(t, segment, in.authority, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if path.Base(r.URL.Path) != packed.Name {
			http.NotFound(w, r)
			return
		}
		http.ServeFile(w, r, filepath.Join(in.dir, packed.Name))
	}))
	dir := t.TempDir()
	disk, err := qemu.NewEmptyDisk(t.Context(), dir, "data", 16<<30)
	must.NoError(t, err)
	machine := qemu.Config{Network: segment, UUID: qemu.NewUUID(), Extra: []*qemu.Disk{disk}, CD: in.medium(t),
		Variables: filepath.Join(dir, "variables"), SecondSerial: filepath.Join(dir, "serial")}
	installing := start(t, machine)
	awaitShown(t, installing, bootTimeout, "verifying the installation")
	requireDown(t, installing)
	for _, port := range []string{installing.ConsoleLog(), machine.SecondSerial} {
		shown, err := os.ReadFile(port)
		must.NoError(t, err)
		for _, want := range []string{"using DHCP in VLAN 70", "verifying the installation"} {
			if n := strings.Count(string(shown), want); n != 1 {
				t.Errorf("%s shows %q %d times", filepath.Base(port), want, n)
			}
		}
	}
	installing.Close()

	machine.Reboot = true // The medium and the network were before the disk, and the medium is still in its drive.
	installed := start(t, machine)
	awaitShown(t, installed, bootTimeout, "BdsDxe: starting ")
	console, err := os.ReadFile(installed.ConsoleLog())
	must.NoError(t, err)
	requireOwnEntryFirst(t, string(console))
}

// requireInspectable checks that an inspection finds the image beside the installer, and accepts no other one.
func (in installer) requireInspectable(t *testing.T) {
	tree, err := inspect.OpenTree(t.Context(), in.dir)
	must.NoError(t, err)
	defer tree.Close()
	if _, err := fs.Stat(tree, "usr/bin/vault"); err != nil {
		t.Errorf("an inspection of the bundle does not find the image that it installs: %v", err)
	}
	dir := t.TempDir()
	program := filepath.Join(dir, "installer.efi")
	must.NoError(t, os.Symlink(filepath.Join(in.dir, in.bundle.File(netboot.UnifiedKernel).Name), program))
	for _, want := range []string{"is not beside it", "the installer wants"} {
		if _, err := inspect.OpenTree(t.Context(), program); err == nil || !strings.Contains(hints.Render(err), want) {
			t.Errorf("the error is %v, want %q", err, want)
		}
		must.NoError(t, os.WriteFile(filepath.Join(dir, in.bundle.File(netboot.Disk).Name), []byte("another"), 0o600))
	}
}
