package configure_test

import (
	"testing"

	"github.com/strongroom/strongroom/internal/base/disk/volume"
	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/source"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const fourServers = "nameservers: {addresses: [10.0.0.1, 10.0.0.2, 10.0.0.3, 10.0.0.4]}"

func staticPort(keys string) seedFiles {
	return version2("ethernets: {ens9: {" + staticKeys + ", " + keys + "}}")
}

func upgradedWithSeed(t *testing.T, files seedFiles) configure.Options {
	t.Helper()
	o := withSeed(t, files, 2)
	put(t, o.Root, configure.NodeIDPath, string(surface.Data(t, "14af6f49/reloaded/state/node-id")))
	return o
}

func TestUpgradedNodeThatRefusedItsDataStaysOnDHCP(t *testing.T) {
	for name, files := range map[string]seedFiles{
		"four DNS servers": staticPort(fourServers),
		"a pattern":        staticPort("match: {name: 'en*'}"),
		"a driver":         staticPort("match: {name: ens9, driver: e1000}"),
		"a policy":         staticPort("routing-policy: [{from: 192.0.2.0/24, table: 1}]"),
		"a black hole":     staticPort("routes: [{to: 10.0.0.0/8, type: blackhole}]"),
		"no prefix length": version2("ethernets: {ens9: {addresses: [192.0.2.11]}}"),
		"a netmask":        version2("ethernets: {ens9: {addresses: [192.0.2.11/255.255.255.0]}}"),
		"ifupdown":         {"meta-data": `network-interfaces: "iface ens9 inet static\n address 192.0.2.11/24"`},
	} {
		t.Run(name, func(t *testing.T) {
			upgraded := upgradedWithSeed(t, files)
			fresh := withSeed(t, files, 2)
			for range 2 {
				requireMatches(t, prepared(t, upgraded), "!Match", "lost: .*stays on DHCP")
				requireMatches(t, prepared(t, fresh), "Address=192.0.2.11/24")
				put(t, fresh.Root, configure.NodeIDPath, "id")
			}
		})
	}
}

func TestUpgradedNodeThatUsesItsDataSurvivesALaterDetail(t *testing.T) {
	o := upgradedWithSeed(t, staticPort(""))
	requireMatches(t, prepared(t, o), "Address=192.0.2.11/24", "notes: $", nothingLost)
	changed := map[string][]byte{"node.hcl": []byte(config), "network-config": []byte(staticPort(fourServers)["network-config"])}
	put(t, o.Root, "dev/sr0", string(must.Get(volume.WriteISO("cidata", changed))))
	must.NoError(t, (&source.Sources{Root: o.Root, Log: o.Log}).Collect(t.Context()))
	requireMatches(t, prepared(t, o), "Address=192.0.2.11/24", "DNS=10.0.0.1", nothingLost)
}

func TestUpgradedNodeKeepsTheOrderOfItsRoutes(t *testing.T) {
	files := version2(`ethernets: {
		ens10: {dhcp4: true, dhcp4-overrides: {use-dns: false}},
		ens9: {addresses: [192.0.2.11/24, '2001:db8::11/64'], routes: [
			{to: default, via: 192.0.2.1, metric: 200}, {to: default, via: 192.0.2.2},
			{to: default, via: '2001:db8::1'}, {to: default, via: '2001:db8::2', metric: 50}]}}`)
	requireMatches(t, prepared(t, upgradedWithSeed(t, files)), "RouteMetric=1024", "UseDNS=yes", "notes: .*before release 0.4.0",
		"Gateway=192.0.2.2\n.*\nMetric=210$", "Gateway=2001:db8::1\n.*\nMetric=1$", nothingLost)
	requireMatches(t, prepared(t, withSeed(t, files, 2)), "RouteMetric=100$", "UseDNS=no")
}
