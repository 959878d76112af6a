//go:build boot && slow

package boot

import (
	"io/fs"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/netboot"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// ipxeDir is from Debian's package ipxe.
const ipxeDir = "/usr/lib/ipxe"

// bundleOf reads the netboot bundle of the image in a directory.
func bundleOf(t *testing.T, dir string) netboot.Manifest {
	t.Helper()
	bundle, err := netboot.Verify(t.Context(), os.DirFS(filepath.Join(dir, image.FormatNetboot)))
	must.NoError(t, err)
	return bundle
}

// serveBundle lets the site's machine boot an image from the network: iPXE comes by TFTP, and the bundle by HTTP. A script
// that is not nil replaces the bundle's.
func (s site) serveBundle(t *testing.T, dir string, ipxe fs.FS, script []byte) {
	t.Helper()
	root := must.Get(os.OpenRoot(filepath.Join(dir, image.FormatNetboot)))
	t.Cleanup(func() { root.Close() })
	files := http.NewServeMux()
	files.Handle("/", netboot.Handler(root, bundleOf(t, dir), testLog()))
	if script != nil {
		files.HandleFunc("/"+netboot.ScriptName, func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(script) })
	}
	server := &http.Server{Handler: files}
	go server.Serve(must.Get(s.segment.Listen(netip.AddrPortFrom(network.Host, 80))))
	t.Cleanup(func() { server.Close() })
	must.NoError(t, s.segment.ServeFiles(ipxe))
	s.segment.SetBoot(s.lease, network.Boot{UEFI: "snponly.efi", BIOS: "undionly.kpxe", Script: "http://host.lab/" + netboot.ScriptName})
}
