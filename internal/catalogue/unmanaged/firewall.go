package unmanaged

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host/nft"
)

const unusedDenied = "unused ports denied"

var inboundDenied = check{
	id: "network-default-deny",
	verify: func(r *run) {
		f, err := r.firewall()
		if err != nil {
			r.unknown(hookSource("input"), unusedDenied, err)
			return
		}
		var found verdicts
		f.intoHost(&found)
		r.reportVerdicts("input", found, func() []string { return r.inboundFix(f.rules) })
		r.portsReviewed(f.rules)
		f.intoGuests()
		f.publishedPorts()
	},
}

// intoHost tries each of the host's addresses on every interface, because Linux answers at all of them there.
func (f *firewall) intoHost(found *verdicts) {
	var addresses []netip.Addr
	for _, own := range slices.Concat(f.outside, f.guests, f.virtual) {
		addresses = append(addresses, own.address.Addr())
	}
	keys := f.rules.DestinationKeys(addresses)
	for _, at := range f.outside {
		here := at.address.Addr()
		f.tryInbound(found, at, nft.Packet{Hook: "input", Interface: at.name, Destination: here})
		tried := map[string]bool{keys[here]: true}
		for _, other := range addresses {
			if other.Is4() != here.Is4() || !other.IsGlobalUnicast() || tried[keys[other]] {
				continue
			}
			tried[keys[other]] = true
			side := reachable{at.name + " to " + other.String(), at.address}
			f.tryInbound(found, side, nft.Packet{Hook: "input", Interface: at.name, Destination: other})
		}
	}
}

var outboundDenied = check{
	id: "firewall-outbound",
	verify: func(r *run) {
		f, err := r.firewall()
		if err != nil {
			r.unknown(hookSource("output"), unusedDenied, err)
			return
		}
		var found verdicts
		for _, at := range f.outside {
			f.tryOutbound(&found, at, nft.Packet{Hook: "output", Interface: at.name, Source: at.address.Addr()})
		}
		r.reportVerdicts("output", found, r.outboundFix)
		f.outOfContainers()
	},
}

func hookSource(hook string) string { return "nftables, hook " + hook }

// reportVerdicts records what the rules of a hook do with connections to unused ports.
func (r *run) reportVerdicts(hook string, found verdicts, fix func() []string) {
	source := hookSource(hook)
	if len(found.denied) > 0 {
		r.pass(source, unusedDenied, "denied by "+strings.Join(found.denied, "; "))
	}
	if len(found.exceptions) > 0 {
		r.pass(source, unusedDenied, "the rules make an exception for "+list(found.exceptions, ""))
	}
	if len(found.undecided) > 0 {
		r.unknown(source, unusedDenied, fmt.Errorf("decided by what hostcheck cannot read completely: %s", found.undecided))
	}
	if len(found.accepted) > 0 {
		r.accepted(source, unusedDenied, "accepted by "+found.accepted.String(), fix)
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
