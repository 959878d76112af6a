//go:build boot && slow

package boot

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
)

const proxyPort = 3128 // on network.Host

// sealBehindProxy starts a transit server that the node reaches only through tinyproxy, which wants a password. It
// returns the blocks of node.hcl and their credentials. The firewall learns the proxy's address from its name.
func (s site) sealBehindProxy(t *testing.T) (string, map[string][]byte) {
	t.Helper()
	transit, credentials := s.startTransit(t)
	_, sealPort, _ := net.SplitHostPort(transit.Address)
	port := porttest.Reserve(t)
	dir := t.TempDir()
	config := fmt.Appendf(nil, "Port %d\nListen 127.0.0.1\nConnectPort %s\nBasicAuth vault opensesame\n", port, sealPort)
	must.NoError(t, os.WriteFile(filepath.Join(dir, "tinyproxy.conf"), config, 0o600))
	must.NoError(t, os.WriteFile(filepath.Join(dir, "hosts"), []byte("127.0.0.1 host.lab\n"), 0o600))
	tinyproxy := nstest.Command(t.Context(), nstest.Mount, "sh", "-c", "mount --bind hosts /etc/hosts && exec tinyproxy -d -c tinyproxy.conf")
	tinyproxy.Dir = dir
	must.NoError(t, qemu.StartChild(tinyproxy, func(error) {}))
	must.NoError(t, s.segment.Expose(proxyPort, fmt.Sprint("127.0.0.1:", port)))

	credentials["strongroom.proxy"] = []byte("vault:opensesame\n")
	seal := strings.Replace(transit.Block(), fmt.Sprint(":", imagelab.TransitPort), ":"+sealPort, 1)
	return seal + fmt.Sprintf("proxy {\n  url = \"http://host.lab:%d\"\n  credentials = \"credential:strongroom.proxy\"\n}\n", proxyPort), credentials
}
