package resource

import (
	"fmt"
)

// OutboundFilter adds the rules for outbound connections by name and port to a [Firewall], and counts and logs the
// connections that are refused. While its sets are empty, the rules allow and restrict nothing.
type OutboundFilter struct {
	// ResolverPort is the port of hostcheck-outbound.service on loopback, to which DNS queries are redirected.
	ResolverPort int `yaml:"resolver_port" json:"resolver_port"`
	// Metadata lists the addresses of the metadata service, which can be restricted to some accounts.
	Metadata []string `yaml:"metadata" json:"metadata,omitempty"`
	// RecordRefused keeps the account and the destination of each refused connection in a set for an hour.
	RecordRefused bool `yaml:"record_refused" json:"record_refused,omitempty"`
}

// RefusedSeconds is how long a refused connection stays in its set. Rendered rulesets contain it, so it cannot change.
const RefusedSeconds = 3600

// resolverMark is on the resolver's own queries. Setting it requires CAP_NET_ADMIN.
const resolverMark = "meta mark 0x00005352"

// declaredSet is a named set, with the lines of its declaration.
type declaredSet struct{ name, declaration string }

// sets returns the filter's sets. hostcheck configure fills egress_ports, and the resolver the others. Elements that
// redirect or restrict something expire unless the resolver renews them, so that DNS and NTP work without it.
func (f *OutboundFilter) sets() []declaredSet {
	if f == nil {
		return nil
	}
	const expiring = "\n\t\tflags timeout"
	sets := []declaredSet{
		{"restricted_ports", "type inet_service" + expiring},
		{"metadata_accounts", "type uid"}, {"time_accounts", "type uid"}, {"time_pool_accounts", "type uid"},
	}
	for _, v := range [][2]string{{"4", "type ipv4_addr"}, {"6", "type ipv6_addr"}} {
		sets = append(sets,
			declaredSet{"egress_ports" + v[0], v[1] + " . inet_service\n\t\tflags interval"},
			declaredSet{"egress_names" + v[0], v[1] + " . inet_service" + expiring},
			declaredSet{"dns_servers" + v[0], v[1] + expiring},
			declaredSet{"time_servers" + v[0], v[1]})
	}
	if f.RecordRefused {
		const record = "type uid . %s . inet_service\n\t\tsize 256\n\t\tflags dynamic,timeout\n\t\ttimeout %ds"
		sets = append(sets,
			declaredSet{"refused4", fmt.Sprintf(record, "ipv4_addr", RefusedSeconds)},
			declaredSet{"refused6", fmt.Sprintf(record, "ipv6_addr", RefusedSeconds)})
	}
	return sets
}

// addTo puts the filter's rules around the allowed outbound connections, and adds its chains.
func (f *OutboundFilter) addTo(chains map[string][]string, allowed []string) {
	var output []string
	for _, address := range f.Metadata {
		prefix, _ := parsePeer(address)
		family := map[bool]string{true: "ip", false: "ip6"}[prefix.Addr().Is4()]
		output = append(output, family+" daddr "+shortPrefix(prefix)+
			" tcp dport 80 tcp dport @restricted_ports meta skuid != @metadata_accounts goto refused")
	}
	output = append(output, allowed...)
	dns := []string{resolverMark + " accept"}
	for _, protocol := range []string{"tcp", "udp"} {
		for _, v := range [][2]string{{"4", "ip"}, {"6", "ip6"}} {
			for _, set := range []string{"egress_names", "egress_ports"} {
				output = append(output, fmt.Sprintf("%s daddr . %s dport @%s%s accept", v[1], protocol, set, v[0]))
			}
			dns = append(dns, fmt.Sprintf("%s daddr @dns_servers%s %s dport 53 redirect to :%d",
				v[1], v[0], protocol, f.ResolverPort))
		}
		output = append(output, resolverMark+" "+protocol+" dport 53 accept")
	}
	chains["output"] = append(append(chains["output"], output...),
		"meta skuid @time_accounts ip daddr @time_servers4 udp dport 123 accept",
		"meta skuid @time_accounts ip6 daddr @time_servers6 udp dport 123 accept",
		"meta skuid @time_pool_accounts udp dport 123 accept",
		"meta skuid @time_pool_accounts tcp dport 4460 accept",
		"meta l4proto { tcp, udp } goto refused")
	chains["dns"] = dns
	refused := []string{"counter"}
	if f.RecordRefused { // These rules have no verdict, because a full set ends them.
		refused = append(refused,
			"update @refused4 { meta skuid . ip daddr . th dport }", "update @refused6 { meta skuid . ip6 daddr . th dport }")
	}
	chains["refused"] = append(refused, `limit rate 10/minute burst 20 packets log prefix "outbound refused: " level info`, "drop")
}
