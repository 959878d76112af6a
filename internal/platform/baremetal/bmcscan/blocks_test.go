package bmcscan

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/zclconf/go-cty/cty"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/operate/redfish"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

var login = inventory.Settings{Username: "admin", Password: "env:BMC"}

func machine(number byte, text string) found {
	return found{Target{Address: "bmc.test"}, redfish.Hardware{Shared: true,
		Description: redfish.Description{System: fmt.Sprint(number), Model: text, Serial: text},
		Ports:       []redfish.Port{{Name: text, MAC: net.HardwareAddr{0, 1, 0, 0, 0, number}}},
		Disks:       []redfish.Disk{{Name: text, Serial: text, NAA: text, Bytes: 960e9}}}}
}

func parsed(t *testing.T, all ...found) []inventory.Machine {
	t.Helper()
	text, err := render(all, login)
	must.NoError(t, err)
	inv, err := inventory.Parse("rack.hcl", []byte("image = \"i\"\nseed_key = \"k\"\n"+text))
	if err != nil || len(inv.Machines) != len(all) {
		t.Fatalf("%v in:\n%s", err, text)
	}
	return inv.Machines
}

func FuzzTextOfABMCStaysText(f *testing.F) {
	for _, text := range []string{`a"b\`, "${x}", "$${x}", "%{ if }", "a\n}\nmachine \"x\" {", "*/ \x1b[2J\xff\x7f"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		text = fmt.Sprintf("S%.600s1", text)
		if got := parsed(t, machine(1, text))[0].Serial; got != cty.NormalizeString(page.Printable(text)) {
			t.Errorf("the serial %q has become %q", text, got)
		}
	})
}

func TestOnlyWhatTellsMachinesApartIsChosen(t *testing.T) {
	a, b, c := machine(1, "twice"), machine(2, "TWICE"), machine(3, "To Be Filled By O.E.M.")
	common := redfish.Port{MAC: net.HardwareAddr{0, 9, 0, 0, 0, 0}, Up: true}
	a.Ports = append(a.Ports, common, redfish.Port{MAC: net.HardwareAddr{2, 0, 0, 0, 0, 1}, Up: true})
	b.Ports = append(b.Ports, common, redfish.Port{MAC: net.HardwareAddr{0, 2, 0, 0, 0, 2}, Up: true})
	b.Disks = append(b.Disks, redfish.Disk{Bytes: 480e9, NAA: "5002538E00000001"}, redfish.Disk{Bytes: 480e9})
	want := []string{"00:01:00:00:00:01 size:950GB-970GB", "00:02:00:00:00:02 id:wwn-0x5002538e00000001",
		"00:01:00:00:00:03 size:950GB-970GB"}
	for i, m := range parsed(t, a, b, c) {
		if m.Serial != "" || m.MAC+" "+m.Disk != want[i] {
			t.Errorf("%s: %q, %s, %s", m.Name, m.Serial, m.MAC, m.Disk)
		}
	}
}

func TestWhatIsUnknownIsNamedAndNotGuessed(t *testing.T) {
	m := machine(1, "a")
	m.Ports = nil
	m.Disks = append(m.Disks, m.Disks[0])
	text, err := render([]found{m}, login)
	if strings.Count(hints.Render(err), "hint: add") != 2 || strings.Count(text, "is missing") != 2 {
		t.Errorf("%v with:\n%s", err, text)
	}
}
