//go:build boot && slow

package boot

import (
	"context"
	"io"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/image/imagetest"
	"github.com/strongroom/strongroom/internal/node/install"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

// segment is a network that serves the bundle, and the image through the handler change.
func (in installer) segment(t *testing.T, change func(http.Handler) http.Handler) *network.Network {
	t.Helper()
	segment := netSegment(t, in.dir, in.bundle, debianIPXE(t), nil)
	files := http.StripPrefix("/images/", http.FileServerFS(os.DirFS(in.dir)))
	if change != nil {
		files = change(files)
	}
	serve(t, segment, in.authority, files)
	return segment
}

func (in installer) start(t *testing.T, change func(http.Handler) http.Handler, disk *qemu.Disk) *imagelab.Node {
	t.Helper()
	return start(t, qemu.Config{Network: in.segment(t, change), UUID: qemu.NewUUID(), Extra: []*qemu.Disk{disk}})
}

// stalled serves that many bytes of the image, and then stalls.
func stalled(bytes int64) func(http.Handler) http.Handler {
	return func(files http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			files.ServeHTTP(&limited{w, r.Context(), bytes}, r)
		})
	}
}

type limited struct {
	http.ResponseWriter
	ctx  context.Context
	left int64
}

func (l *limited) Write(p []byte) (int, error) {
	if l.left -= int64(len(p)); l.left < 0 {
		l.ResponseWriter.(http.Flusher).Flush()
		<-l.ctx.Done()
		return 0, io.ErrClosedPipe
	}
	return l.ResponseWriter.Write(p)
}

func TestBootNetbootInstall(t *testing.T) {
	t.Parallel()
	in := newInstaller(t, recipe{})
	t.Run("a power cut", in.survivesPowerCut)
	t.Run("disks with data", in.refusesUsedDisks)
}

// survivesPowerCut cuts the power during an installation: the disk does not boot. The next network boot starts over, also after an incomplete download, and
// then the node boots from its disk.
func (in installer) survivesPowerCut(t *testing.T) {
	disk, err := qemu.NewEmptyDisk(t.Context(), t.TempDir(), "data", 5<<30)
	if err != nil {
		t.Fatal(err)
	}
	cut := in.start(t, stalled(40<<20), disk)
	awaitShown(t, cut, bootTimeout, "64 of ")
	if err := cut.Kill(); err != nil {
		t.Fatal(err)
	}
	alone := start(t, qemu.Config{Disk: disk, UUID: qemu.NewUUID()})
	awaitShown(t, alone, bootTimeout, "BdsDxe: failed to load Boot0001", ": Not Found") // the firmware has gone on to the network
	alone.Close()
	var asked atomic.Int32
	again := in.start(t, func(files http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if asked.Add(1) > 1 {
				files.ServeHTTP(w, r)
				return
			}
			_ = install.Pack(w, io.LimitReader(zeros{}, 2<<20))
		})
	}, disk)
	log := again.ConsoleLog()
	requireDown(t, again)
	text, err := os.ReadFile(log)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"was interrupted: starting over", "incomplete image: ", "installed to /dev/vda"} {
		if !strings.Contains(string(text), want) {
			t.Errorf("the console does not show %q", want)
		}
	}
	installed := start(t, qemu.Config{Disk: disk, UUID: qemu.NewUUID()})
	document := verdictOf(t, installed)
	if document.Verdict != check.Pass || document.Host.RootHash != in.bundle.RootHash {
		t.Errorf("root hash %s, %v", document.Host.RootHash, &imagelab.VerdictError{Report: document})
	}
	powerOff(t, installed)
}

// refusesUsedDisks boots the bundle with disks that it must not change: one that has the image already, and one with foreign data.
func (in installer) refusesUsedDisks(t *testing.T) {
	foreign := filepath.Join(t.TempDir(), "foreign.raw")
	if err := os.WriteFile(foreign, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(foreign, 5<<30); err != nil {
		t.Fatal(err)
	}
	if err := run(t.Context(), "mkfs.ext4", "-q", "-F", "-L", "precious", foreign); err != nil {
		t.Fatal(err)
	}
	for reason, base := range map[string]string{
		"cannot install: /dev/vda has this image already":                   filepath.Join(filepath.Dir(in.dir), "disk.raw"),
		"cannot install: /dev/vda is not modified: it has data: ext4 0x438": foreign,
	} {
		disk := newDisk(t, base)
		disk.Serial = "data"
		before := digestOf(t, disk)
		node := in.start(t, nil, disk)
		awaitShown(t, node, bootTimeout, reason)
		node.Close()
		if after := digestOf(t, disk); after != before {
			t.Errorf("the disk is %s, and was %s", after, before)
		}
	}
}

type zeros struct{}

func (zeros) Read(p []byte) (int, error) { clear(p); return len(p), nil }

// The kernel for physical machines has the most drivers, and Debian 12 has other libraries and an older boot stub.
func TestInstallerOfAPhysicalMachineIsSmallAndWorks(t *testing.T) {
	t.Parallel()
	for _, distribution := range imagetest.Distributions() {
		t.Run(path.Base(distribution), func(t *testing.T) {
			installOnVLAN(t, recipe{platform: "metal", distribution: distribution})
		})
	}
}
