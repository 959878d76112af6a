package openstack

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/netconf"
	"github.com/strongroom/strongroom/internal/testkit/benchtest"
)

const example = `{"links": [
  {"id": "a-very-long-name-of-a-port", "type": "phy", "ethernet_mac_address": "02:00:00:00:00:01", "mtu": null},
  {"id": "tap2", "type": "ovs", "ethernet_mac_address": "02:00:00:00:00:02", "mtu": 1450},
  {"id": "b", "type": "bond", "bond_links": ["a-very-long-name-of-a-port"], "bond_mode": "802.3ad", "bond_miimon": 100},
  {"id": "v", "type": "vlan", "vlan_link": "b", "vlan_id": 7}],
"networks": [
  {"id": "n0", "link": "tap2", "type": "ipv4_dhcp"},
  {"id": "n1", "link": "v", "type": "ipv4", "ip_address": "192.0.2.7", "netmask": "255.255.255.0", "routes": [
    {"network": "0.0.0.0", "netmask": "0.0.0.0", "gateway": "192.0.2.1"},
    {"network": "10.0.0.0", "netmask": "255.0.0.0", "gateway": "0.0.0.0"}]},
  {"id": "n2", "link": "v", "type": "ipv6", "ip_address": "2001:db8::7", "netmask": "ffff:ffff:ffff:ffff::",
    "routes": [{"network": "::", "netmask": "::", "gateway": "2001:db8::1"}],
    "services": [{"type": "dns", "address": "192.0.2.53"}]}],
"services": [{"type": "dns", "address": "192.0.2.53"}]}`

func TestConvertsNetworkData(t *testing.T) {
	want := netconf.Network{
		Hostname: "vault-1", Nameservers: &netconf.Nameservers{Addresses: []string{"192.0.2.53"}},
		Ethernets: []netconf.Ethernet{
			{ID: "port0", Match: &netconf.Match{MACAddress: "02:00:00:00:00:01"}},
			{
				ID: "port1", Match: &netconf.Match{MACAddress: "02:00:00:00:00:02"},
				Settings: netconf.Settings{DHCP4: true, MTU: 1450},
			},
		},
		Bonds: []netconf.Bond{{ID: "bond0", Interfaces: []string{"port0"}, Mode: netconf.LACP}},
		VLANs: []netconf.VLAN{{ID: "vlan0", Tag: 7, Link: "bond0", Settings: netconf.Settings{
			Addresses: []string{"192.0.2.7/24", "2001:db8::7/64"},
			Routes:    []netconf.Route{{To: "0.0.0.0/0", Via: "192.0.2.1"}, {To: "10.0.0.0/8"}, {To: "::/0", Via: "2001:db8::1"}},
		}}},
	}
	got, err := convert(metaData{Hostname: "vault-1"}, []byte(example))
	if diff := cmp.Diff(want, got.Network); err != nil || diff != "" || len(got.Notices) != 1 {
		t.Errorf("%v, notices %q\n%s", err, got.Notices, diff)
	}
}

func TestRefusesWhatItCannotConvert(t *testing.T) {
	for document, want := range map[string]string{
		"":  "nor the file that network_config names",
		"[": "network_data.json: unexpected end",
		strings.Replace(example, `"link": "v"`, `"link": "w"`, 1): `no link with the ID "w"`,
		strings.Replace(example, `"id": "b"`, `"id": "v"`, 1):     `two links have the ID "v"`,
		strings.Replace(example, "ipv4_dhcp", "ipx", 1):           `n0: the type "ipx"`,
		strings.Replace(example, "02:00:00:00:00:02", "", 1):      `"tap2" has no MAC address`,
	} {
		if _, err := convert(metaData{NetworkConfig: 1}, []byte(document)); err == nil || !strings.Contains(hints.Render(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func FuzzDrive(f *testing.F) {
	f.Add([]byte(`{"hostname": "a", "files": [{"path": "/a", "content_path": "/latest/meta_data.json"}]}`), []byte(example))
	f.Fuzz(func(t *testing.T, meta, network []byte) {
		seed, err := fromVolume(map[string][]byte{latest + "meta_data.json": meta, latest + "network_data.json": network})
		if err != nil {
			return
		}
		n, err := seed.Network()
		for _, e := range n.Ethernets {
			if err == nil && e.Match == nil {
				t.Errorf("%s selects no port", e.ID)
			}
		}
	})
}

func BenchmarkConvert(b *testing.B) {
	benchtest.Growth(b, "convert network_data.json with %d VLANs", 20, func(b *testing.B, size int) func() {
		links := `"links": [`
		for i := range size {
			links += fmt.Sprintf(`{"id": "v%d", "type": "vlan", "vlan_link": "b", "vlan_id": %[1]d},`, i)
		}
		document := []byte(strings.Replace(example, `"links": [`, links, 1))
		return func() {
			if _, err := convert(metaData{}, document); err != nil {
				b.Fatal(err)
			}
		}
	})
}

func TestNumbersMayBeTextsAndTextsNumbers(t *testing.T) {
	want, _ := convert(metaData{}, []byte(example))
	loose := strings.NewReplacer("1450", `"1450"`, ": 7}", `: "7"}`, `"255.255.255.0"`, "24", `"tap2"`, "2").Replace(example)
	got, err := convert(metaData{}, []byte(loose))
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("%v\n%s", err, diff)
	}
	got, err = convert(metaData{}, []byte(strings.Replace(example, `"id": "n0"`, `"routes": 5`, 1)))
	if diff := cmp.Diff(want, got); err == nil || diff != "" {
		t.Errorf("a value of the wrong form gives the error %v\n%s", err, diff)
	}
}

func TestReadsTheDriveOfProxmox(t *testing.T) {
	seed, err := fromVolume(map[string][]byte{
		latest + "meta_data.json": []byte(`{"network_config": {"content_path": "/content/0000"}}`),
		"openstack/content/0000": []byte(`iface lo inet loopback
			dns_nameservers 192.0.2.53
			auto eth0
			iface eth0 inet static
			address 192.0.2.7
			netmask 255.255.255.128
			gateway 192.0.2.1
			iface eth0 inet6 auto`),
	})
	if err != nil {
		t.Fatal(err)
	}
	want := netconf.Network{
		Nameservers: &netconf.Nameservers{Addresses: []string{"192.0.2.53"}},
		Ethernets: []netconf.Ethernet{{ID: "eth0", Settings: netconf.Settings{
			Addresses: []string{"192.0.2.7/25"}, AcceptRA: true, Routes: []netconf.Route{{To: "0.0.0.0/0", Via: "192.0.2.1"}},
		}}},
	}
	got, err := seed.Network()
	if diff := cmp.Diff(want, got.Network); err != nil || diff != "" {
		t.Errorf("%v\n%s", err, diff)
	}
}
