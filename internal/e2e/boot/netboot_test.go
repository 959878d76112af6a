//go:build boot

package boot

import (
	"context"
	"fmt"
	"io/fs"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/netboot"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

// emptyData is the data disk that the images of these tests select.
func emptyData(t testing.TB) *qemu.Disk {
	t.Helper()
	disk, err := qemu.NewEmptyDisk(t.Context(), t.TempDir(), "data", 3<<30)
	if err != nil {
		t.Fatal(err)
	}
	return disk
}

// bundleOf reads the netboot bundle of the image under test.
func bundleOf(t testing.TB) (dir string, m netboot.Manifest) {
	t.Helper()
	out, _ := finished(t)
	dir = filepath.Join(out, image.FormatNetboot)
	m, err := netboot.Verify(t.Context(), os.DirFS(dir))
	if err != nil {
		t.Fatal(err)
	}
	return dir, m
}

// ipxeDir is from Debian's package ipxe.
const ipxeDir = "/usr/lib/ipxe"

func debianIPXE(t testing.TB) fs.FS {
	t.Helper()
	if _, err := os.Stat(filepath.Join(ipxeDir, "snponly.efi")); err != nil {
		t.Fatalf("%v: install it with `make deps`", err)
	}
	return os.DirFS(ipxeDir)
}

// netSegment is a network that serves a bundle over HTTP, through the handler change, and iPXE by TFTP.
func netSegment(t testing.TB, dir string, m netboot.Manifest, ipxe fs.FS, change func(http.Handler) http.Handler) *network.Network {
	t.Helper()
	segment, err := network.New(testLog())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { segment.Close() })
	serveBundle(t, segment, dir, m, ipxe, change)
	lease, err := segment.Lease("node-1", imagelab.PortAPI)
	if err != nil {
		t.Fatal(err)
	}
	segment.SetBoot(lease, network.Boot{UEFI: "snponly.efi", BIOS: "undionly.kpxe", Script: "http://host.lab/" + netboot.ScriptName})
	return segment
}

// serveBundle serves a bundle and iPXE on a network.
func serveBundle(t testing.TB, segment *network.Network, dir string, m netboot.Manifest, ipxe fs.FS, change func(http.Handler) http.Handler) {
	t.Helper()
	bundle, err := os.OpenRoot(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { bundle.Close() })
	handler := netboot.Handler(bundle, m, testLog())
	if change != nil {
		handler = change(handler)
	}
	listener, err := segment.Listen(netip.AddrPortFrom(network.Host, 80))
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: handler}
	go server.Serve(listener)
	t.Cleanup(func() { server.Close() })
	if err := segment.ServeFiles(ipxe); err != nil {
		t.Fatal(err)
	}
}

// colors are the escape sequences of systemd's console output.
var colors = regexp.MustCompile(`\x1b\[[0-9;:]*m`)

// awaitShown waits until the console has shown each text.
func awaitShown(t testing.TB, node *imagelab.Node, timeout time.Duration, texts ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	if err := node.Poll(ctx, pollInterval, func(context.Context) error {
		raw, err := os.ReadFile(node.ConsoleLog())
		if err != nil {
			return err
		}
		console := colors.ReplaceAllString(string(raw), "")
		for _, want := range texts {
			if !strings.Contains(console, want) {
				return fmt.Errorf("the console does not show %q", want)
			}
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
}
