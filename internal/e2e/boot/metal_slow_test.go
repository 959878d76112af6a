//go:build boot && slow

package boot

import (
	"bytes"
	"debug/pe"
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/node/install"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// TestPhysicalMachine installs the image with the most drivers by PXE, to a disk with blocks of 4,096 bytes. The installed
// node has a watchdog, a TPM and locked memory. It starts a cluster by itself, and its key holders use their shares.
func TestPhysicalMachine(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	r := recipe{
		name: "metal", platform: "metal", blockSize: 4096, packages: image.NetworkFirmware("debian/trixie"),
		parameters: map[string]string{"memory_lock": "on"},
	}
	r.addInstaller(s)
	dir := baked(t, r)
	requireInspected(t, dir)
	requireInspectableInstaller(t, dir)
	requireEarlyMicrocode(t, dir)

	disk := emptyDisk(t)
	disk.Native = true
	// The network is before the disk in the order of the firmware.
	config := qemu.Config{Extra: []*qemu.Disk{disk}, Variables: filepath.Join(t.TempDir(), "variables")}
	s.serveBundle(t, dir, os.DirFS(ipxeDir), nil)
	serve(t, s.segment, s.authority, incompleteAtFirst(imageServer(dir)))
	requireReset(t, s.start(t, config), "incomplete image: ", "installed to /dev/vda")

	holders := newKeyHolders()
	files := s.files(memberBlocks, operatorBlock, holders.bootstrapBlock())
	files["network-config"] = platformNetwork(s.lease)
	s.segment.SetTrunk(s.lease, network.Trunk{VLAN: trunkVLAN})
	config.Extra = append(config.Extra, newDisk(t, writeSeed(t, files, nil)))
	config.TPM = must.Get(qemu.NewTPM(t.TempDir()))
	config.Watchdog = true
	config.Reboot = true
	node := s.start(t, config)
	awaitConsole(t, node, "the cluster is ready; the report is ")
	requireOwnEntryFirst(t, consoleOf(t, node))
	forbidConsole(t, node, "cannot set the node's identity for DHCP")

	document := awaitMember(t, node)
	requireImage(t, document, dir)
	requireOutcome(t, document, control.Pass, "watchdog-running", "network-as-described", "api-root-tokens-none")
	shown := must.Get(json.Marshal(document))
	for _, note := range []string{"eth0 is taken to mean the port en", "192.0.2.3"} {
		if !bytes.Contains(shown, []byte(note)) {
			t.Errorf("the report does not contain %q", note)
		}
	}

	shares := holders.rekeyAndUnseal(t, s, dir)
	shares.forbidIn(t, "the report", shown)
	shares.forbidIn(t, "the metrics", must.Get(node.Metrics(t.Context())))
	powerOff(t, node)
	shares.forbidIn(t, "the console", []byte(consoleOf(t, node)))
	shares.forbidOnDisk(t, raw(t, disk))
}

// incompleteAtFirst answers the first request with an image that is too short.
func incompleteAtFirst(images http.Handler) http.Handler {
	var requests atomic.Int32
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if requests.Add(1) == 1 {
			_ = install.Pack(w, bytes.NewReader(make([]byte, 2<<20)))
			return
		}
		images.ServeHTTP(w, r)
	})
}

// requireEarlyMicrocode looks where the kernel would, because an emulated processor takes no microcode.
func requireEarlyMicrocode(t *testing.T, dir string) {
	program := output(t, "mtype", "-i", filepath.Join(dir, "disk.raw")+"@@1M", "::/EFI/BOOT/BOOTX64.EFI")
	initrd := must.Get(must.Get(pe.NewFile(bytes.NewReader(program))).Section(".initrd").Data())
	early, _, _ := bytes.Cut(initrd, []byte("TRAILER!!!"))
	for _, vendor := range []string{"AuthenticAMD", "GenuineIntel"} {
		if !bytes.HasPrefix(early, []byte("070701")) || !bytes.Contains(early, []byte("kernel/x86/microcode/"+vendor+".bin")) {
			t.Errorf("the initrd does not begin with the microcode of %s", vendor)
		}
	}
}
