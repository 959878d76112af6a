//go:build boot && slow

package boot

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// TestBootOpenBao boots an image of OpenBao with other ports than the default, and with the plugin of a seal. The server
// starts the plugin inside its sandbox, serves secrets, and has only the audit devices of its configuration.
func TestBootOpenBao(t *testing.T) {
	program := servertest.Binary(t, servertest.OpenBao)
	t.Parallel()
	plugin := must.Get(os.ReadFile(tooltest.Build(t, "openbao-awskms")))
	ca := certtest.NewCA(t, certtest.Today())
	ports := map[string]string{"api_port": "18200", "cluster_port": "18201", "agent_port": "19810"}
	dir := baked(t, recipe{
		name: "openbao", server: "openbao", serverProgram: program, parameters: ports,
		drift: []overlay.Fragment{{Path: "/usr/libexec/openbao/awskms", Mode: 0o755, Content: plugin}, overlay.File("/etc/ssl/certs/kms.pem", string(ca.PEM))},
	})
	kms := nodetest.NewKMS(t, ca, "host.lab")
	credentials := map[string][]byte{}
	for name, value := range kms.Credentials {
		credentials[name] = []byte(value)
	}
	segment := must.Get(network.New(testLog()))
	t.Cleanup(func() { segment.Close() })
	must.NoError(t, segment.Expose(8443, kms.Listener.Addr().String()))
	node := startConfigured(t, imagelab.NodeConfig{
		Services: must.Get(imagelab.ServicesOf(ports)), Blocks: []string{kms.Seal("https://host.lab:8443")},
		Config: qemu.Config{Disk: newDisk(t, filepath.Join(dir, "disk.raw")), UUID: qemu.NewUUID(), Network: segment, Credentials: bySMBIOS(credentials)},
	})
	requireImage(t, verdictOf(t, node), dir)

	server := initialise(t, node)
	writeAndRead(t, server)
	devices := slices.Sorted(maps.Keys(must.Get(server.Sys().ListAuditWithContext(t.Context()))))
	if !slices.Equal(devices, []string{"file/", "syslog/"}) {
		t.Errorf("the audit devices are %q", devices)
	}
	third := &vault.EnableAuditOptions{Type: "file", Options: map[string]string{"file_path": "/var/lib/openbao/x"}}
	if server.Sys().EnableAuditWithOptionsWithContext(t.Context(), "third", third) == nil {
		t.Error("the API has enabled an audit device")
	}
	if _, err := vaultOf(t, node).Sys().GenerateRootInitWithContext(t.Context(), "", ""); err == nil {
		t.Error("a request without a token can generate a root token")
	}
	requireStillPassing(t, node)
	requireOnlyOwnPorts(t, node)
	powerOff(t, node)
}
