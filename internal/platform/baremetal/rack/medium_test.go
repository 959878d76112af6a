package rack

import (
	"net/url"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/catalogue/netconf"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/image/netboot"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestAMediumCarriesTheNetworkOnlyIfThatCanWorkAndHarmsNobody(t *testing.T) {
	const mac = "52:54:00:00:01:01"
	m := &machine{Machine: &inventory.Machine{Name: "m1", MAC: mac, InstallNetwork: "node", NodeHCL: []byte("network {}\n")}}
	assets := &installAssets{networks: map[string][]byte{}}
	wantError(t, assets.addNetwork(m), "can only use DHCP", "bake the image again")

	assets.manifest.Files = []netboot.File{{Role: netboot.PackedDisk, Name: "disk.img.zst"}}
	m.record = record{Stage: installed, MAC: "52:54:00:00:01:99", Confirmed: true}
	m.node = &operator.NodeStatus{}
	wantError(t, assets.addNetwork(m), "switch the old machine off first")

	m.node = nil
	m.Config = &node.Config{Network: &netconf.Network{}}
	assets.url = &url.URL{Host: "admin.example.net:8443"}
	wantError(t, assets.addNetwork(m), "could not look up admin.example.net")

	m.Config.Network.Nameservers = &netconf.Nameservers{Addresses: []string{"192.0.2.53"}}
	must.NoError(t, assets.addNetwork(m))
	if got := string(assets.networks["m1"]); got != "# machine "+mac+"\nnetwork {}\n" {
		t.Errorf("the medium carries %q", got)
	}
}
