package existing

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host/nft"
)

// strangers are addresses for documentation, which no rule allows on purpose.
var strangers = map[bool]netip.Addr{true: netip.MustParseAddr("198.51.100.7"), false: netip.MustParseAddr("2001:db8:ffff::7")}

// unusedPorts are ports that a host has no reason to open. They lie far apart, so that neither a rule that denies one
// range nor a rule that allows one hides what happens to the rest.
var unusedPorts = []uint16{1013, 6987, 21347, 49151, 64123}

var inboundDenied = check{
	id:     "firewall-inbound",
	verify: func(r *run) { r.firewall("input", r.inboundFix) },
}

var outboundDenied = check{
	id:     "firewall-outbound",
	verify: func(r *run) { r.firewall("output", r.outboundFix) },
}

// firewall follows the first packet of a connection between this host and a stranger, to each unused port.
func (r *run) firewall(hook string, fix func(nft.Ruleset) []string) {
	source, want := "nftables, hook "+hook, "unused ports denied"
	rules, err := r.Ruleset(r.ctx)
	if err != nil {
		r.unknown(source, want, err)
		return
	}
	interfaces, err := r.interfaces()
	if err != nil {
		r.unknown(source, want, err)
		return
	}
	used := r.serverPorts()
	ports := slices.DeleteFunc(slices.Clone(unusedPorts), func(port uint16) bool { return slices.Contains(used, port) })
	found := map[nft.Verdict][]string{}
	for _, i := range interfaces {
		for _, protocol := range []string{"tcp", "udp"} {
			for _, port := range ports {
				p := nft.Packet{
					Hook: hook, Interface: i.name, Source: strangers[i.address.Is4()], Destination: i.address,
					Protocol: protocol, Port: port,
				}
				if hook == "output" {
					p.Source, p.Destination = p.Destination, p.Source
				}
				d := rules.Decide(p)
				if rule := cmp.Or(d.Rule, "default: there are no rules"); !slices.Contains(found[d.Verdict], rule) {
					found[d.Verdict] = append(found[d.Verdict], rule)
				}
			}
		}
	}
	if by := found[nft.Dropped]; len(by) > 0 {
		r.pass(source, want, "denied by "+strings.Join(by, "; "))
	}
	if by := found[nft.Undecided]; len(by) > 0 {
		r.unknown(source, want, fmt.Errorf("decided by what hostcheck cannot read completely: %s", strings.Join(by, "; ")))
	}
	if by := found[nft.Accepted]; len(by) > 0 {
		r.accepted(source, want, "accepted by "+strings.Join(by, "; "), func() []string { return fix(rules) })
	}
}

// accepted records connections that nftables lets through. Something that is not visible here may still deny them.
func (r *run) accepted(source, want, got string, fix func() []string) {
	var legacy []string
	for _, file := range []string{"/proc/1/net/ip_tables_names", "/proc/1/net/ip6_tables_names"} {
		legacy = append(legacy, strings.Fields(r.value(file))...)
	}
	switch cloud := r.cloud(); {
	case len(legacy) > 0:
		r.unknown(source, want, fmt.Errorf("%s; there are also rules of iptables-legacy (%s), which hostcheck cannot read", got, strings.Join(legacy, ", ")))
	case cloud != "":
		r.unknown(source, want, fmt.Errorf("%s; a firewall of %s may deny it, which is not visible from this host", got, cloud))
	default:
		r.fail(source, want, got, fix()...)
	}
}

// clouds are the providers with a firewall of their own, by the asset tag or the vendor in the machine's firmware.
var clouds = map[string]string{
	"7783-7084-3265-9085-8269-3286-77": "Azure", "OracleCloud.com": "Oracle Cloud",
	"Akamai": "Akamai", "Alibaba Cloud": "Alibaba Cloud", "Amazon EC2": "AWS", "DigitalOcean": "DigitalOcean", "Google": "Google Cloud",
	"Hetzner": "Hetzner Cloud", "Linode": "Akamai", "OpenStack Foundation": "OpenStack", "Scaleway": "Scaleway", "Vultr": "Vultr",
}

func (r *run) cloud() string {
	for _, file := range []string{"chassis_asset_tag", "sys_vendor"} {
		if name := clouds[r.value("/sys/class/dmi/id/"+file)]; name != "" {
			return name
		}
	}
	return ""
}
