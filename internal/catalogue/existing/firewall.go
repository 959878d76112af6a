package existing

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host/nft"
)

// strangers are addresses for documentation, which no rule allows on purpose.
var strangers = map[bool]netip.Addr{true: netip.MustParseAddr("198.51.100.7"), false: netip.MustParseAddr("2001:db8:ffff::7")}

// unused is a port that the host has no reason to open.
const unused = 49151

var inboundDenied = check{
	id:     "firewall-inbound",
	verify: func(r *run) { r.firewall("input", r.inboundFix) },
}

var outboundDenied = check{
	id:     "firewall-outbound",
	verify: func(r *run) { r.firewall("output", r.outboundFix) },
}

// firewall follows the first packet of a connection between this host and a stranger, to an unused port.
func (r *run) firewall(hook string, fix func() []string) {
	source, want := "nftables, hook "+hook, fmt.Sprintf("port %d denied", unused)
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
	found := map[nft.Verdict][]string{}
	for _, i := range interfaces {
		for _, protocol := range []string{"tcp", "udp"} {
			p := nft.Packet{Hook: hook, Interface: i.name, Source: strangers[i.address.Is4()], Destination: i.address, Protocol: protocol, Port: unused}
			if hook == "output" {
				p.Source, p.Destination = p.Destination, p.Source
			}
			d := rules.Decide(p)
			if rule := cmp.Or(d.Rule, "default: there are no rules"); !slices.Contains(found[d.Verdict], rule) {
				found[d.Verdict] = append(found[d.Verdict], rule)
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
		r.accepted(source, want, "accepted by "+strings.Join(by, "; "), fix)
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

// inboundFix opens the ports of the servers and those by which operators log in, with the firewall that the host has.
func (r *run) inboundFix() []string {
	ports, others := r.openPorts()
	var fix []string
	if len(others) > 0 {
		fix = []string{"# this closes other ports that are in use: " + strings.Join(numbers(others), ", ")}
	}
	switch {
	case r.exists("/usr/sbin/ufw"):
		for _, p := range ports {
			fix = append(fix, fmt.Sprintf("ufw allow %d/tcp", p))
		}
		return append(fix, "ufw default deny incoming", "ufw --force enable")
	case r.exists("/usr/bin/firewall-offline-cmd"):
		open := "firewall-offline-cmd --zone=public"
		for _, p := range ports {
			open += fmt.Sprintf(" --add-port=%d/tcp", p)
		}
		return append(fix, open, `[ "$(firewall-offline-cmd --get-default-zone)" = public ] || firewall-offline-cmd --set-default-zone=public`,
			"systemctl enable firewalld && systemctl restart firewalld")
	}
	return append(fix, r.loadRules("input", true,
		"iifname lo accept",
		"ct state established,related accept",
		"meta l4proto { icmp, ipv6-icmp } accept",
		"ip6 saddr fe80::/10 udp dport 546 accept # DHCPv6",
		"tcp dport { "+strings.Join(numbers(ports), ", ")+" } accept # better: only from the networks that need them")...)
}

func (r *run) outboundFix() []string {
	open, _ := r.openPorts()
	ports := []uint16{53, 80, 443}
	for _, s := range r.servers {
		ports = append(ports, s.ports()...)
	}
	const complete = "# allow what the seal, the storage, audit devices, auth methods and secrets engines connect to, and then:"
	switch { // nftables.service would delete the rules of ufw, and cannot run beside firewalld
	case r.exists("/usr/sbin/ufw"):
		return []string{
			"ufw allow out " + strings.Join(numbers(ports), ",") + "/tcp", "ufw allow out 53,67,123,547/udp", complete, "# ufw default deny outgoing",
		}
	case r.exists("/usr/bin/firewall-offline-cmd"):
		policy := "firewall-offline-cmd --policy=" + r.client() + "-output"
		allow := policy
		for _, p := range ports {
			allow += fmt.Sprintf(" --add-port=%d/tcp", p)
		}
		for _, p := range []string{"53", "67", "123", "547"} {
			allow += " --add-port=" + p + "/udp"
		}
		return []string{
			"firewall-offline-cmd --new-policy=" + r.client() + "-output",
			policy + " --add-ingress-zone=HOST", policy + " --add-egress-zone=ANY", policy + " --add-protocol=icmp --add-protocol=ipv6-icmp", allow,
			complete, "# " + policy + " --set-target=REJECT && systemctl restart firewalld",
		}
	}
	return r.loadRules("output", false,
		"oifname lo accept",
		"ct state established,related accept",
		"tcp sport { "+strings.Join(numbers(open), ", ")+" } accept # connections from before the first rule, which the kernel has not tracked",
		"meta l4proto { icmp, ipv6-icmp } accept",
		"udp dport { 53, 67, 123, 547 } accept # DNS, DHCP, NTP",
		"tcp dport { "+strings.Join(numbers(ports), ", ")+" } accept # DNS, updates and cloud services, other members of the cluster",
		"# add what the seal, the storage, audit devices, auth methods and secrets engines connect to")
}

// loadRules writes a table of its own: what it drops stays dropped, and other tables, such as Docker's, are left alone.
func (r *run) loadRules(hook string, now bool, rules ...string) []string {
	var fix []string
	if !r.exists("/usr/sbin/nft") {
		fix = append(fix, r.install("nftables"))
	}
	boot := "/etc/nftables.conf"
	if r.exists("/etc/sysconfig") { // of the RHEL family, also before nftables is installed
		boot = "/etc/sysconfig/nftables.conf"
	}
	table, file := r.client()+"_"+hook, "/etc/"+r.client()+"-"+hook+".nft"
	lines := []string{"table inet " + table, "delete table inet " + table, "table inet " + table + " {", "  chain " + hook + " {", "    type filter hook " + hook + " priority filter; policy drop;"}
	for _, rule := range rules {
		lines = append(lines, "    "+rule)
	}
	fix = append(fix, write(file, append(lines, "  }", "}")...))
	load := []string{"nft -f " + file, fmt.Sprintf("grep -qs %s %s || echo 'include \"%[1]s\"' >> %[2]s", file, boot), "systemctl enable nftables"}
	if !now {
		fix = append(fix, "# complete the file, then load it:")
		for i := range load {
			load[i] = "# " + load[i]
		}
	}
	return append(fix, load...)
}

// openPorts lists the TCP ports that have to stay open, and the others in use. If none of the ports in SSH's configuration is in use, each port that root has
// opened may be the one by which operators log in.
func (r *run) openPorts() (needed, others []uint16) {
	for _, s := range r.servers {
		needed = append(needed, s.ports()...)
	}
	listeners, err := r.Listeners()
	if err != nil {
		return append(needed, 22), nil
	}
	ssh := []string{"22"}
	if set, err := r.sshd(sshdConfig, 0); err == nil && set["port"] != "" {
		ssh = strings.Fields(set["port"])
	}
	var byRoot, bySSH, configured []uint16
	for _, p := range ssh {
		port, _ := strconv.ParseUint(p, 10, 16)
		configured = append(configured, uint16(port))
	}
	for _, l := range listeners {
		if ip, err := netip.ParseAddr(l.Address); l.Protocol != "tcp" || err == nil && ip.IsLoopback() || slices.Contains(needed, l.Port) {
			continue
		}
		if slices.Contains(configured, l.Port) {
			bySSH = append(bySSH, l.Port)
		}
		if l.UID == 0 {
			byRoot = append(byRoot, l.Port)
		}
		others = append(others, l.Port)
	}
	if runs, err := r.sshRuns(); len(bySSH) == 0 && (runs || err != nil) {
		bySSH = append(byRoot, configured...)
	}
	needed = append(needed, bySSH...)
	others = slices.DeleteFunc(others, func(p uint16) bool { return slices.Contains(needed, p) })
	slices.Sort(needed)
	slices.Sort(others)
	return slices.Compact(needed), slices.Compact(others)
}

func numbers(ports []uint16) []string {
	var out []string
	for _, p := range ports {
		out = append(out, strconv.Itoa(int(p)))
	}
	return out
}

func portOf(address string) (uint16, bool) {
	_, text, err := net.SplitHostPort(address)
	port, parse := strconv.ParseUint(text, 10, 16)
	return uint16(port), err == nil && parse == nil
}
