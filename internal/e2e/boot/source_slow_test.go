//go:build boot && slow

package boot

import (
	"net/http"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/netboot"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

// withoutConfig returns a node's credentials without node.hcl, and that separately.
func withoutConfig(t *testing.T, authority *imagelab.Authority, lease *network.Lease) (handed []qemu.Credential, document []byte) {
	t.Helper()
	credentials, err := authority.Credentials(imagelab.IdentityOf(lease, imagelab.Services{}))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range credentials {
		if c.Name == node.CredentialConfig {
			document = c.Value.Reveal()
			continue
		}
		handed = append(handed, c)
	}
	return handed, document
}

// serveConfig serves a node.hcl with a certificate of the authority, and sets its URL in the DHCP option of the lease. It counts the downloads.
func serveConfig(t *testing.T, segment *network.Network, lease *network.Lease, authority *imagelab.Authority, document []byte) *atomic.Int32 {
	t.Helper()
	asked := &atomic.Int32{}
	serve(t, segment, authority, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/node.hcl" {
			http.NotFound(w, r)
			return
		}
		asked.Add(1)
		_, _ = w.Write(document)
	}))
	segment.SetOption(lease, 224, []byte("https://host.lab:8443/node.hcl"))
	return asked
}

// TestBootNetboot boots a machine that has only an empty disk: its firmware loads iPXE by DHCP and TFTP, and iPXE loads its
// script and the unified kernel image over HTTP. The node runs from memory, with the same root as the disk image.
// A DHCP option has the URL of node.hcl. If that server has a certificate of another CA, the node stays down.
func TestBootNetboot(t *testing.T) {
	t.Parallel()
	authority := newAuthority(t)
	if err := bake(t.Context(), recipe{name: "netboot-url", parameters: map[string]string{"node_config_ca": string(authority.CA())}, formats: []string{image.FormatRaw, image.FormatNetboot}}); err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(workDir, "netboot-url", image.FormatNetboot)
	m, err := netboot.Verify(t.Context(), os.DirFS(dir))
	if err != nil {
		t.Fatal(err)
	}
	boot := func(t *testing.T, server *imagelab.Authority) (*imagelab.Node, *atomic.Int32) {
		segment := netSegment(t, dir, m, debianIPXE(t), nil)
		lease, err := segment.Lease("node-1", imagelab.PortAPI)
		if err != nil {
			t.Fatal(err)
		}
		handed, document := withoutConfig(t, authority, lease)
		asked := serveConfig(t, segment, lease, server, document)
		return startAs(t, authority, qemu.Config{
			Network: segment, UUID: qemu.NewUUID(), Extra: []*qemu.Disk{emptyData(t)}, Credentials: handed,
		}), asked
	}
	t.Run("trusted CA", func(t *testing.T) {
		fetching, asked := boot(t, authority)
		document := verdictOf(t, fetching)
		requirePass(t, document)
		if asked.Load() == 0 {
			t.Error("the node did not download node.hcl, and has one")
		}
		if document.Host.RootHash != m.RootHash {
			t.Errorf("root hash %q, the bundle has %q", document.Host.RootHash, m.RootHash)
		}
		if ofDisk := rootHashOf(t, filepath.Dir(dir)); document.Host.RootHash != ofDisk {
			t.Errorf("root hash %q, the disk image has %q", document.Host.RootHash, ofDisk)
		}
		powerOff(t, fetching)
	})
	t.Run("untrusted CA", func(t *testing.T) {
		fetching, asked := boot(t, newAuthority(t))
		awaitShown(t, fetching, bootTimeout, "certificate signed by unknown authority", "Failed to start hostcheck-conf")
		if asked.Load() > 0 {
			t.Error("the node sent a request to an untrusted server")
		}
		if ports, err := fetching.Scan(t.Context(), []int{imagelab.PortAPI, imagelab.PortRaft}); err != nil || len(ports.Open) > 0 {
			t.Errorf("open ports %+v, error %v: the server is running", ports, err)
		}
	})
}
