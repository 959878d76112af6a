//go:build boot && slow

package boot

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// The node has no port eth0, can use only three DNS servers, and gets no answer from DHCP. Its image is for physical
// machines, so it also sets its identity for DHCP under AppArmor.
func TestBootAdaptsThePlatformsNetworkData(t *testing.T) {
	t.Parallel()
	r := recipe{name: "platform-network", platform: "metal"}
	must.NoError(t, bake(t.Context(), r))
	authority := newAuthority(t)
	segment, lease := newSegment(t)
	segment.SetTrunk(lease, network.Trunk{VLAN: trunkVLAN})
	const join = "join {\n  leader { address = \"https://node-2.lab:8200\" }\n}\n"
	files, err := authority.Credentials(imagelab.IdentityOf(lease, imagelab.Services{}, join))
	must.NoError(t, err)
	hideUninitialised(files)
	data := fmt.Appendf(nil, `version: 2
ethernets:
  eth0: {dhcp4: "false"}
vlans:
  servers:
    id: "%[1]d"
    link: eth0
    addresses: [%[2]s/255.255.255.0]
    gateway4: %[3]s
    nameservers:
      addresses: [%[3]s, 192.0.2.1, 192.0.2.2, 192.0.2.3]
`, trunkVLAN, lease.Address, network.Gateway)
	files = append(files, qemu.Credential{Name: "network-config", Value: reference.NewSecret(data)})
	node := startAs(t, authority, qemu.Config{Disk: newDisk(t, filepath.Join(workDir, r.name, "disk.raw")),
		Extra: []*qemu.Disk{seedDisk(t, files)}, UUID: qemu.NewUUID(), Network: segment})
	document := verdictOf(t, node)
	requirePass(t, document)
	requireOutcome(t, document, "network-as-described", control.Pass)
	shown, err := json.Marshal(document)
	must.NoError(t, err)
	for _, note := range []string{"eth0 is taken to mean the port en", "192.0.2.3"} {
		if !strings.Contains(string(shown), note) {
			t.Errorf("the report does not contain %q", note)
		}
	}
	t.Run("a client does not reach the uninitialised server", func(t *testing.T) {
		_, health, err := node.Get(t.Context(), imagelab.PortTelemetry, "/healthz")
		if err != nil || !strings.Contains(string(health), "not initialized") {
			t.Fatalf("the agent says %q: %v", health, err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 15*time.Second)
		defer cancel()
		if conn, err := node.Dial(ctx, imagelab.PortAPI); err == nil {
			conn.Close()
			t.Error("the port is open")
		}
	})
	powerOff(t, node)
	requireUndisturbed(t, node, "vault")
	console, err := os.ReadFile(node.ConsoleLog())
	must.NoError(t, err)
	if strings.Contains(string(console), "cannot set the node's identity for DHCP") {
		t.Error("the node has not set its identity for DHCP")
	}
}
