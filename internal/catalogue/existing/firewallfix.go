package existing

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// openPorts are the ports at which other machines reach this host today. A fix closes none of them.
type openPorts struct {
	tcp, udp []uint16
	others   []uint16 // those that belong neither to a server nor to SSH
	err      error    // why there may be more
}

func (r *run) openPorts() openPorts {
	needed := append(r.serverPorts(), r.sshPorts()...)
	listeners, err := r.Listeners()
	open := openPorts{tcp: slices.Clone(needed), err: err}
	for _, l := range listeners {
		if ip, err := netip.ParseAddr(l.Address); err == nil && ip.IsLoopback() {
			continue
		}
		if l.Protocol == "tcp" {
			open.tcp = append(open.tcp, l.Port)
		} else {
			open.udp = append(open.udp, l.Port)
		}
		if !slices.Contains(needed, l.Port) {
			open.others = append(open.others, l.Port)
		}
	}
	open.tcp, open.udp, open.others = sortedPorts(open.tcp), sortedPorts(open.udp), sortedPorts(open.others)
	return open
}

// otherProtocols are programs that receive packets without a port, such as those of VRRP, IPsec and OSPF.
var otherProtocols = []string{"bird", "charon", "charon-systemd", "keepalived", "ospfd", "pluto", "ucarp"}

// The programs that manage a firewall. Their rules and those of nftables.service would delete each other.
const (
	ufwProgram       = "/usr/sbin/ufw"
	firewalldProgram = "/usr/bin/firewall-offline-cmd"
)

// firewallManager returns the program with which this host's firewall is changed, or "" for plain nftables.
func (r *run) firewallManager() string {
	switch {
	case r.exists(ufwProgram) && !r.active("firewalld.service"):
		return ufwProgram
	case r.exists(firewalldProgram):
		return firewalldProgram
	}
	return ""
}

// inboundFix denies all ports but those that are in use, with the firewall that the host has.
func (r *run) inboundFix() []string {
	open := r.openPorts()
	var fix []string
	if len(open.others) > 0 {
		fix = []string{"# other ports stay open too; close those that are not needed. They are in use: " + joinPorts(open.others, ", ")}
	}
	manager := r.firewallManager()
	switch manager {
	case ufwProgram:
		for _, port := range open.withProtocols() {
			fix = append(fix, "ufw allow "+port)
		}
		fix = append(fix, "ufw default deny incoming", "ufw --force enable")
	case firewalldProgram:
		if ports := open.withProtocols(); len(ports) > 0 {
			fix = append(fix, "firewall-offline-cmd --zone=public --add-port="+strings.Join(ports, " --add-port="))
		}
		fix = append(fix, `[ "$(firewall-offline-cmd --get-default-zone)" = public ] || firewall-offline-cmd --set-default-zone=public`,
			"systemctl enable firewalld && systemctl restart firewalld")
	default:
		fix = append(fix, r.loadRules("input", true, slices.Concat(
			[]string{
				"iifname lo accept",
				"ct state established,related accept",
				"meta l4proto { icmp, igmp, ipv6-icmp } accept",
				"ip6 saddr fe80::/10 udp dport 546 accept # DHCPv6",
			},
			acceptPorts("tcp dport", open.tcp, " # better: only from the networks that need them"),
			acceptPorts("udp dport", open.udp, ""))...)...)
	}
	switch program := r.runningProgram(otherProtocols...); {
	case open.err != nil:
		return unsure("hostcheck could not read which ports are in use. Add them first:", fix...)
	case program != "":
		return unsure(program+" needs other protocols than TCP and UDP. Allow them first:", fix...)
	case manager == firewalldProgram && r.active("firewalld.service"):
		return unsure("firewalld runs, and its restart drops the rules that are not permanent. Check the zone of each interface, then:", fix...)
	case manager != "" && r.value("/proc/sys/net/ipv4/ip_forward") == "1":
		return unsure("this also stops the packets that the host forwards, as for containers. Allow them first:", fix...)
	}
	return fix
}

// withProtocols returns the ports as ufw and firewalld write them: 22/tcp.
func (o openPorts) withProtocols() []string {
	var out []string
	for _, port := range o.tcp {
		out = append(out, fmt.Sprintf("%d/tcp", port))
	}
	for _, port := range o.udp {
		out = append(out, fmt.Sprintf("%d/udp", port))
	}
	return out
}

// outboundFix prepares rules and leaves it to a person to apply them, who knows what the server connects to.
func (r *run) outboundFix() []string {
	allowed := openPorts{tcp: sortedPorts(append(r.serverPorts(), 53, 80, 443)), udp: []uint16{53, 67, 123, 547}}
	const complete = "# allow what the seal, the storage, audit devices, auth methods and secrets engines connect to, and then:"
	switch r.firewallManager() {
	case ufwProgram:
		const mostPorts = 15 // in one rule
		var fix []string
		for ports := range slices.Chunk(allowed.tcp, mostPorts) {
			fix = append(fix, "ufw allow out "+joinPorts(ports, ",")+"/tcp")
		}
		return append(fix, "ufw allow out "+joinPorts(allowed.udp, ",")+"/udp", complete, "# ufw default deny outgoing")
	case firewalldProgram:
		name := r.client() + "-output"
		policy := "firewall-offline-cmd --policy=" + name
		return []string{
			"firewall-offline-cmd --get-policies | grep -qw " + name + " || firewall-offline-cmd --new-policy=" + name,
			policy + " --add-ingress-zone=HOST", policy + " --add-egress-zone=ANY",
			policy + " --add-protocol=icmp --add-protocol=ipv6-icmp",
			policy + " --add-port=" + strings.Join(allowed.withProtocols(), " --add-port="),
			complete, "# " + policy + " --set-target=REJECT && systemctl restart firewalld",
		}
	}
	return r.loadRules("output", false, slices.Concat(
		[]string{"oifname lo accept", "ct state established,related accept", "meta l4proto { icmp, igmp, ipv6-icmp } accept"},
		acceptPorts("tcp sport", r.openPorts().tcp, " # connections from before the first rule, which the kernel has not tracked"),
		acceptPorts("udp dport", allowed.udp, " # DNS, DHCP, NTP"),
		acceptPorts("tcp dport", allowed.tcp, " # DNS, updates and cloud services, other members of the cluster"),
		[]string{"# add what the seal, the storage, audit devices, auth methods and secrets engines connect to"})...)
}

// acceptPorts returns the rule of nftables for some ports, or nothing if there are none: an empty set is an error.
func acceptPorts(match string, ports []uint16, comment string) []string {
	if len(ports) == 0 {
		return nil
	}
	return []string{match + " { " + joinPorts(ports, ", ") + " } accept" + comment}
}

// loadRules writes a table of its own: what it drops stays dropped, and other tables, such as Docker's, are left alone.
func (r *run) loadRules(hook string, now bool, rules ...string) []string {
	table, file := r.client()+"_"+hook, "/etc/"+r.client()+"-"+hook+".nft"
	lines := []string{
		"table inet " + table, "delete table inet " + table, "table inet " + table + " {",
		"  chain " + hook + " {", "    type filter hook " + hook + " priority filter; policy drop;",
	}
	for _, rule := range rules {
		lines = append(lines, "    "+rule)
	}
	fix := r.needs("nft", "nftables", "nftables")
	load := append([]string{"nft -f " + file}, r.loadAtBoot(r.client()+"-"+hook, file)...)
	if r.exists(file) { // Somebody may have completed it.
		return append(fix, unsure(file+" exists, but is not in effect. Check it, then load it:", load...)...)
	}
	fix = append(fix, "[ -e "+file+" ] || "+write(file, append(lines, "  }", "}")...))
	if !now {
		load = unsure("complete the file, then load it:", load...)
	}
	return append(fix, load...)
}

// loadAtBoot returns the commands that load a file of rules at each boot. It does not enable nftables.service, whose
// own rules may be untested, and which deletes those of other programs.
func (r *run) loadAtBoot(name, file string) []string {
	boot := "/etc/nftables.conf"
	if r.exists("/etc/sysconfig") { // the RHEL family
		boot = "/etc/sysconfig/nftables.conf"
	}
	switch {
	case !r.hasSystemd() || r.readOnly("/etc/systemd/system"):
		return []string{"# load " + file + " at each boot too"}
	case r.active("nftables.service"):
		return []string{fmt.Sprintf(`grep -qsF %s %s || printf '\ninclude "%%s"\n' %[1]s >> %[2]s`, file, boot)}
	}
	unit := name + "-rules.service"
	return []string{
		write("/etc/systemd/system/"+unit, "[Unit]", "After=nftables.service", "Before=network-pre.target",
			"Wants=network-pre.target", "[Service]", "Type=oneshot", "ExecStart=/usr/sbin/nft -f "+file,
			"[Install]", "WantedBy=multi-user.target"),
		"systemctl enable " + unit,
	}
}

func joinPorts(ports []uint16, separator string) string {
	var out []string
	for _, p := range ports {
		out = append(out, strconv.Itoa(int(p)))
	}
	return strings.Join(out, separator)
}
