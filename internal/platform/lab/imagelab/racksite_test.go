package imagelab

import (
	"maps"
	"net"
	"net/netip"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/platform/lab/emptyrack"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

func TestInventoryOfTheLabFitsAnImageWithEncryptedData(t *testing.T) {
	for _, ownIssuer := range []bool{false, true} {
		checkRackInventory(t, RackSiteOptions{Image: "/image", SeedKey: "/seed.key", OwnIssuer: ownIssuer})
	}
}

func checkRackInventory(t *testing.T, o RackSiteOptions) {
	m := &emptyrack.Machine{Name: "vault-1", MAC: net.HardwareAddr{2, 0, 0, 0, 0, 1}, Address: network.Machines.Addr().Next(), Disk: &qemu.Disk{}}
	m.BMC.Address, m.BMC.Username, m.BMC.Fingerprint = "https://192.0.2.1", "admin", strings.Repeat("ab", 32)
	rack := &emptyrack.Rack{Address: netip.MustParseAddr("192.0.2.2"), Machines: []*emptyrack.Machine{m}}
	text, err := rackInventory(rack, o, &Transit{})
	if err != nil {
		t.Fatal(err)
	}
	written, err := inventory.Parse("rack.hcl", text)
	if err != nil {
		t.Fatal(err)
	}
	profile := checktest.Compile(t, checktest.Profile()).Profile
	profile.Parameters = maps.Clone(profile.Parameters)
	profile.Parameters["data_encryption"] = "tpm"
	if _, err := written.Check(validate.Image{Server: checktest.Product(t, profile), Parameters: profile.Parameters}); err != nil {
		t.Error(err)
	}
}
