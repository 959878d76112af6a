//go:build boot && install

package boot

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

// installerTimeout allows for an emulated, shared processor.
const installerTimeout = 4 * time.Hour

// installation is a machine for the Debian installer, and the server of its files.
type installation struct {
	segment   *network.Network
	authority *imagelab.Authority
	kernel    qemu.Kernel
	disk      *qemu.Disk // the one that the preseed names
	dir       string

	mu    sync.Mutex
	steps []string
}

// newInstallation renders the bundle with imagebuild, and serves it.
func newInstallation(t *testing.T) *installation {
	t.Helper()
	i := &installation{authority: newAuthority(t), dir: t.TempDir()}
	var err error
	if i.segment, err = network.New(testLog()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { i.segment.Close() })
	serveMirror(t, i.segment)
	for _, program := range []string{"imagebuild", "hostcheck"} {
		build := exec.CommandContext(t.Context(), "go", "build", "-trimpath", "-o", filepath.Join(i.dir, program), "../../../cmd/"+program)
		build.Env = append(os.Environ(), "CGO_ENABLED=0")
		if out, err := build.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	authorities := filepath.Join(i.dir, "ca.pem")
	if err := os.WriteFile(authorities, i.authority.CA(), 0o600); err != nil {
		t.Fatal(err)
	}
	if i.disk, err = qemu.NewEmptyDisk(t.Context(), i.dir, "NODE1", 16<<30); err != nil {
		t.Fatal(err)
	}
	bundle := filepath.Join(i.dir, "bundle")
	vault := os.Getenv("VAULT_BINARY")
	if vault == "" {
		t.Fatal("VAULT_BINARY is not set: make test-install sets it")
	}
	render := exec.CommandContext(t.Context(), filepath.Join(i.dir, "imagebuild"), "metal", "--distribution", "debian/"+installSuite, "--profile", "vault/metal", "--image-version", "1.0.0",
		"--url", "https://host.lab:8443", "--ca", authorities, "--disk", "/dev/disk/by-id/virtio-"+i.disk.Serial, "--source", "http://host.lab/debian", "--server", vault, "--output", bundle)
	if out, err := render.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	serve(t, i.segment, i.authority, http.FileServer(http.Dir(bundle)))
	serveLog(t, i.segment, i.take(t))
	i.kernel = netbootInstaller(t, filepath.Join(bundle, "preseed.cfg"))
	i.kernel.Arguments = strings.Join([]string{
		"auto=true", "priority=critical", // as .web-docs/components/post-processor/metal/README.md says
		"DEBIAN_FRONTEND=text", "log_host=" + network.Host.String(), "console=ttyS0",
		// For an emulated processor alone: the guarded jumps of the mitigations cost it most, and a small initramfs saves minutes each time that it is made.
		"mitigations=off", "base-installer/initramfs-tools/driver-policy=dep",
	}, " ")
	return i
}

// step is the current item of the installer's menu.
var step = regexp.MustCompile(`main-menu\[\d+\]: (?:INFO: )?Menu item '([^']+)' selected`)

// take saves a line of the installer's log, and logs the steps.
func (i *installation) take(t *testing.T) func(string) {
	file, err := os.Create(filepath.Join(i.dir, "installer.log"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { file.Close() })
	return func(line string) {
		i.mu.Lock()
		defer i.mu.Unlock()
		fmt.Fprintln(file, line)
		if match := step.FindStringSubmatch(line); match != nil {
			i.steps = append(i.steps, fmt.Sprintf("%s %s", time.Now().Format(time.TimeOnly), match[1]))
			t.Log(i.steps[len(i.steps)-1])
		}
	}
}

// question is a prompt of the installer, which should run unattended.
var question = regexp.MustCompile(`Prompt: '\?' for help|\[Press enter to continue\]`)

// run runs the installer until the machine restarts, or until returns true for its console.
func (i *installation) run(t *testing.T, until func(console string) bool, extra ...*qemu.Disk) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), installerTimeout)
	defer cancel()
	console := filepath.Join(i.dir, "installer-console.log")
	machine, err := qemu.Start(ctx, qemu.Config{
		Network: i.segment, Disk: i.disk, Extra: extra, Kernel: &i.kernel, UUID: qemu.NewUUID(), MemoryMiB: 1536, Forwards: []int{}, ConsoleLog: console, Log: testLog(),
	})
	if err != nil {
		t.Fatal(err)
	}
	defer machine.Close()
	stuck := func(format string, arguments ...any) {
		text, _ := os.ReadFile(console)
		log, _ := os.ReadFile(filepath.Join(i.dir, "installer.log"))
		t.Fatalf(format+"\nafter %.0f min; its log ends with\n%s\nits console with\n%s", append(arguments, machine.Uptime().Minutes(), tail(log, 3000), tail(text, 3000))...)
	}
	for {
		select {
		case <-machine.Done():
			if until != nil {
				stuck("the machine stopped")
			}
			shutdown, err := machine.Wait(ctx)
			if err != nil || shutdown.Reason != "guest-reset" {
				stuck("the machine ended with %q, %v, want guest-reset", shutdown.Reason, err)
			}
			t.Logf("the installation took %.0f min", machine.Uptime().Minutes())
			return
		case <-ctx.Done():
			stuck("no end: %v", context.Cause(ctx))
		case <-time.After(pollInterval):
		}
		text, err := os.ReadFile(console)
		if err != nil {
			t.Fatal(err)
		}
		switch {
		case until != nil && until(string(text)):
			return
		case strings.Contains(string(text), "strongroom: INSTALLATION FAILED"): // the log has this text earlier, as part of the command
			stuck("the script failed")
		case question.Match(text):
			stuck("the installer waits for input")
		}
	}
}

func tail(text []byte, n int) []byte { return text[max(0, len(text)-n):] }

// foreignDisk is a disk with a file system that is not ours.
func foreignDisk(t *testing.T, serial string) (disk *qemu.Disk, digest func() string) {
	t.Helper()
	disk, err := qemu.NewEmptyDisk(t.Context(), t.TempDir(), serial, 64<<20)
	if err != nil {
		t.Fatal(err)
	}
	filled := disk.Path + ".raw"
	for _, argv := range [][]string{
		{"truncate", "--size=64M", filled}, {"mke2fs", "-q", "-t", "ext4", "-F", filled}, {"qemu-img", "convert", "-O", "qcow2", filled, disk.Path},
	} {
		if err := run(t.Context(), argv[0], argv[1:]...); err != nil {
			t.Fatal(err)
		}
	}
	return disk, func() string {
		t.Helper()
		if err := run(t.Context(), "qemu-img", "convert", "-O", "raw", disk.Path, filled); err != nil {
			t.Fatal(err)
		}
		file, err := os.Open(filled)
		if err != nil {
			t.Fatal(err)
		}
		defer file.Close()
		sum := sha256.New()
		if _, err := io.Copy(sum, file); err != nil {
			t.Fatal(err)
		}
		return fmt.Sprintf("%x", sum.Sum(nil))
	}
}

// TestInstall has the Debian installer make a node, unattended, on a machine with an empty disk and a foreign one. Then the machine boots from its disk, the gate
// passes and Vault runs. The foreign disk is unchanged.
func TestInstall(t *testing.T) {
	i := newInstallation(t)
	other, digest := foreignDisk(t, "OTHER")
	before := digest()
	i.run(t, nil, other)
	if digest() != before {
		t.Error("the foreign disk has changed")
	}
	node, err := imagelab.StartNode(t.Context(), i.authority, imagelab.NodeConfig{Config: qemu.Config{
		Network: i.segment, Disk: i.disk, UUID: qemu.NewUUID(), ConsoleLog: filepath.Join(i.dir, "console.log"), Log: testLog(),
	}})
	if err != nil {
		t.Fatal(err)
	}
	defer node.Close()
	document := verdictOf(t, node)
	requirePass(t, document)
	t.Logf("%d controls, stage %s", len(document.Controls), document.Stage)
	powerOff(t, node)
}

// TestInstallRefusesForeignDisk has a foreign disk under the name that the preseed selects: the installer reports it and stops, and the disk is unchanged.
func TestInstallRefusesForeignDisk(t *testing.T) {
	i := newInstallation(t)
	disk, digest := foreignDisk(t, i.disk.Serial)
	i.disk = disk
	before := digest()
	i.run(t, func(console string) bool {
		return strings.Contains(console, "is not empty: wipe it with blkdiscard, or set overwrite")
	})
	if digest() != before {
		t.Error("the foreign disk has changed")
	}
}
