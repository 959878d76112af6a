package unmanaged

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host/nft"
)

// The fixes in this file add a table of their own to nftables, and never change the rules of ufw, firewalld or iptables.
// A packet has to pass every table, so a further table cannot open anything, whatever the others contain. A rule that
// allows a port in the host's own firewall would open it to every source and on every interface.

// openPorts are the ports at which other machines reach this host today. A fix closes none of them.
type openPorts struct {
	needed   []uint16 // the TCP ports of the servers and of SSH
	tcp, udp []uint16 // the others, which may be a way in or a mistake
	err      error    // why there may be more
}

func (r *run) openPorts() openPorts {
	const dhcp, dhcp6 = 68, 546 // The fix has narrower rules for them.
	listeners, err := r.Listeners()
	open := openPorts{needed: sortedPorts(append(r.serverPorts(), r.sshPorts()...)), err: err}
	for _, l := range listeners {
		switch ip, _ := netip.ParseAddr(l.Address); {
		case ip.IsLoopback():
		case l.Protocol == "tcp" && !slices.Contains(open.needed, l.Port):
			open.tcp = append(open.tcp, l.Port)
		case l.Protocol == "udp" && l.Port != dhcp && l.Port != dhcp6:
			open.udp = append(open.udp, l.Port)
		}
	}
	open.tcp, open.udp = sortedPorts(open.tcp), sortedPorts(open.udp)
	return open
}

// unreviewed marks the rules for ports that a fix keeps open only because something listens there. A named counter is
// part of the rule in the kernel, and also shows whether anybody connects.
const unreviewed = `counter name "unreviewed"`

// portsReviewed keeps the check from passing until a person has decided about these ports.
func (r *run) portsReviewed(loaded nft.Ruleset) {
	var ports []string
	for _, table := range loaded.Tables {
		if table.Name != r.tableName("input") {
			continue
		}
		for _, chain := range table.Chains {
			for _, rule := range chain.Rules {
				if match, _, marked := strings.Cut(rule, " "+unreviewed); marked {
					ports = append(ports, match)
				}
			}
		}
	}
	if len(ports) == 0 {
		return
	}
	file := r.rulesFile("input")
	r.fail(file, "only ports that are needed", "open only because something listened there: "+list(ports, ""),
		"# see what listens: ss -tulpn",
		"# in "+file+", delete the ports that no other machine needs, and remove "+unreviewed+" from the rest",
		"# then load it: nft -f "+file)
}

func (r *run) tableName(hook string) string { return r.client() + "_" + hook }

func (r *run) rulesFile(hook string) string { return "/etc/" + r.client() + "-" + hook + ".nft" }

// untouched are the rules that let pass all but the first packets of TCP and UDP connections.
var untouched = []string{
	"meta l4proto != { tcp, udp } accept # ICMP, and tunnels and routing protocols such as ESP, GRE and VRRP",
	"ct state established,related accept",
	"tcp flags & (syn | ack) != syn accept # also connections that are older than these rules",
}

// inboundFix denies all ports but those that are in use.
func (r *run) inboundFix(loaded nft.Ruleset) []string {
	open := r.openPorts()
	rules := slices.Concat(
		[]string{"iifname lo accept"},
		untouched,
		[]string{"udp sport 67 udp dport 68 accept # DHCP", "ip6 saddr fe80::/10 udp dport 546 accept # DHCPv6"},
		portRule("tcp dport", open.needed, "accept # better: only from the networks that need them"),
		portRule("tcp dport", open.tcp, unreviewed+" accept"),
		portRule("udp dport", open.udp, unreviewed+" accept"))
	if r.exists("/usr/bin/mosh-server") {
		rules = append(rules, "udp dport 60000-61000 accept # mosh opens one of these for each login")
	}
	var fix []string
	if others := sortedPorts(slices.Concat(open.tcp, open.udp)); len(others) > 0 {
		fix = []string{"# other ports stay open, and remain a finding until you review them. They are in use: " + joinPorts(others, ", ")}
	}
	fix = append(fix, r.loadRules("input", true, rules...)...)
	if doubt := r.mayNeedMorePorts(open, loaded); doubt != "" {
		return unsure(doubt, fix...)
	}
	return fix
}

// portOpeners are programs that receive connections at ports on which no socket listens now.
var portOpeners = append([]string{"fwknopd", "keepalived", "knockd"}, kubernetesPrograms...)

// mayNeedMorePorts says why the host may need other ports than those that are in use now, or returns "".
func (r *run) mayNeedMorePorts(open openPorts, loaded nft.Ruleset) string {
	if open.err != nil {
		return "hostcheck could not read which ports are in use. Add them first:"
	}
	if filtersInput(loaded) {
		return "the host has rules of its own, which may keep a way in open that is not in use now, such as a VPN. " +
			"Narrow the rule that the finding names, or add those ports to this table, which opens nothing:"
	}
	if program := r.runningProgram(portOpeners...); program != "" {
		return program + " may need ports on which nothing listens now. Add them first:"
	}
	return ""
}

// inboundHooks see a packet on its way to a socket. A rule before the hook input can redirect it to a port on loopback,
// or exempt it from the tracking of connections.
var inboundHooks = []string{"prerouting", "input"}

// filtersInput reports whether somebody has given the host rules for inbound connections.
func filtersInput(loaded nft.Ruleset) bool {
	for _, table := range loaded.Tables {
		for _, chain := range table.Chains {
			decides := len(chain.Rules) > 0 || chain.Policy == "drop"
			if slices.Contains(inboundHooks, chain.Hook) && decides {
				return true
			}
		}
	}
	return false
}

// outboundFix prepares rules and leaves it to a person to apply them, who knows what the host connects to.
func (r *run) outboundFix() []string {
	tcp := sortedPorts(append(r.serverPorts(), 53, 80, 443))
	return r.loadRules("output", false, slices.Concat(
		[]string{"oifname lo accept"},
		untouched,
		portRule("udp dport", []uint16{53, 67, 123, 547}, "accept # DNS, DHCP, NTP"),
		portRule("tcp dport", tcp, "accept # DNS, updates and cloud services, other members of the cluster"),
		[]string{
			"# add what the seal, the storage, audit devices, auth methods and secrets engines connect to",
			"# add what logins depend on: a VPN, a tunnel, a directory service, the provider of a second factor",
		})...)
}

// portRule returns the rule of nftables for some ports, or nothing if there are none: an empty set is an error.
func portRule(match string, ports []uint16, action string) []string {
	if len(ports) == 0 {
		return nil
	}
	return []string{match + " { " + joinPorts(ports, ", ") + " } " + action}
}

// loadRules writes a table of its own: what it drops stays dropped, and other tables, such as Docker's, are left alone.
func (r *run) loadRules(hook string, now bool, rules ...string) []string {
	table, file := r.tableName(hook), r.rulesFile(hook)
	lines := []string{"table inet " + table, "delete table inet " + table, "table inet " + table + " {"}
	if slices.ContainsFunc(rules, func(rule string) bool { return strings.Contains(rule, unreviewed) }) {
		lines = append(lines, "  counter unreviewed { }")
	}
	lines = append(lines, "  chain "+hook+" {", "    type filter hook "+hook+" priority filter; policy drop;")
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
	fix = append(fix, load...)
	if manager := r.firewallManager(); manager != "" {
		fix = append(fix, "# "+manager+" does not show this table: a port that you open there must also be open in "+file)
	}
	return fix
}

// firewallManager names the program with which people change this host's firewall, or returns "" for plain nftables.
func (r *run) firewallManager() string {
	switch {
	case r.exists("/usr/sbin/ufw") && !r.active("firewalld.service"):
		return "ufw"
	case r.exists("/usr/bin/firewall-offline-cmd"):
		return "firewalld"
	}
	return ""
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
	// By default a unit waits for sysinit.target, which waits for the network on a host with cloud-init. systemd would end
	// that cycle by leaving out any of its units.
	return []string{
		write("/etc/systemd/system/"+unit,
			"[Unit]", "DefaultDependencies=no", "After=nftables.service", "Before=network-pre.target", "Wants=network-pre.target",
			"[Service]", "Type=oneshot", "ExecStart=/usr/sbin/nft -f "+file,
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

// forwardFix proposes a table for the traffic of containers. It is never a command, because the host does not show
// which of their connections are needed.
func (r *run) forwardFix(name, advice string, rules []string) []string {
	table, file := r.tableName(name), r.rulesFile(name)
	lines := []string{
		"table inet " + table, "delete table inet " + table, "table inet " + table + " {",
		"  chain forward {", "    type filter hook forward priority filter; policy accept;",
	}
	for _, rule := range slices.Concat(untouched, rules) {
		lines = append(lines, "    "+oneLine(rule))
	}
	return unsure("the host's rules for input and output do not apply to containers. "+advice+", and load it at each boot too:",
		"[ -e "+file+" ] || "+write(file, append(lines, "  }", "}")...), "nft -f "+file)
}
