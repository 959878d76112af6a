package outbound

import (
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"
)

// Limits of what clients and servers can make the resolver hold.
const (
	maxQueries = 256
	maxAliases = 1 << 14
	maxChain   = 16 // CNAME records in one answer
)

// alias is the target of an allowed name's CNAME record. A client with a cache may ask for the target alone.
type alias struct {
	ports []uint16
	until time.Time
}

func (r *Resolver) serve(w dns.ResponseWriter, query *dns.Msg) {
	defer r.queries.Add(-1)
	network := w.LocalAddr().Network()
	var answer *dns.Msg
	if r.queries.Add(1) <= maxQueries && len(query.Question) == 1 {
		answer = r.answerClient(query, network)
	}
	if answer == nil {
		answer = new(dns.Msg).SetRcode(query, dns.RcodeServerFailure)
	}
	if network == "udp" {
		size := dns.MinMsgSize
		if option := query.IsEdns0(); option != nil {
			size = int(option.UDPSize())
		}
		answer.Truncate(size)
	}
	answer.Compress = true
	_ = w.WriteMsg(answer) // the client asks again
}

// answerClient returns nil if no server has answered.
func (r *Resolver) answerClient(query *dns.Msg, network string) *dns.Msg {
	if isAboutLookups(query.Question[0]) {
		return r.lookups.answer(query)
	}
	answer := r.resolve(query, network)
	if answer != nil {
		r.lookups.note(query.Question[0], answer)
	}
	return answer
}

// resolve forwards a query, and opens the firewall for the answer. It returns nil if no server has answered. Names
// without a rule are answered too, because a network of the firewall block may allow their addresses.
func (r *Resolver) resolve(query *dns.Msg, network string) *dns.Msg {
	answer := r.forward(query, network)
	plan, err := r.currentPlan()
	if answer == nil || err != nil {
		return answer
	}
	name := canonical(query.Question[0].Name)
	names, addresses := follow(name, answer.Answer)
	ports := r.portsOf(plan, names)
	if len(ports) == 0 {
		if len(addresses) > 0 {
			r.report(slog.LevelInfo, "a name without a rule in firewall.egress was looked up", "name", name)
		}
		return answer
	}
	for _, record := range answer.Answer {
		record.Header().Ttl = min(record.Header().Ttl, uint32(r.Keep/2/time.Second))
	}
	var services []netip.AddrPort
	for _, a := range addresses {
		for _, port := range ports {
			services = append(services, netip.AddrPortFrom(a, port))
		}
	}
	if err := r.sets.allow(services, r.Keep); err != nil {
		r.report(slog.LevelError, "cannot allow the addresses of a name", "error", err.Error())
	}
	return answer
}

func canonical(name string) string { return strings.TrimSuffix(strings.ToLower(name), ".") }

// follow returns a name with the targets of its CNAME records, and the addresses of the last target. Records of other
// names are ignored.
func follow(name string, records []dns.RR) (names []string, addresses []netip.Addr) {
	for next := name; next != "" && len(names) < maxChain && !slices.Contains(names, next); {
		name, next, names, addresses = next, "", append(names, next), nil
		for _, record := range records {
			if canonical(record.Header().Name) != name {
				continue
			}
			var ip net.IP
			switch record := record.(type) {
			case *dns.CNAME:
				next = canonical(record.Target)
			case *dns.A:
				ip = record.A
			case *dns.AAAA:
				ip = record.AAAA
			}
			if a, ok := netip.AddrFromSlice(ip); ok {
				addresses = append(addresses, a.Unmap())
			}
		}
	}
	return names, addresses
}

// portsOf returns the ports that are allowed for the end of a chain of names, and remembers the aliases in it.
func (r *Resolver) portsOf(plan *Plan, names []string) (ports []uint16) {
	search, now := r.servers.Load().search, time.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.aliases) >= maxAliases {
		maps.DeleteFunc(r.aliases, func(_ string, a alias) bool { return a.until.Before(now) })
	} else if r.aliases == nil {
		r.aliases = map[string]alias{}
	}
	for _, name := range names {
		inherited := len(ports) > 0
		known := r.aliases[name]
		if known.until.After(now) {
			ports = append(ports, known.ports...)
		}
		ports = append(ports, plan.ports(name, search)...)
		slices.Sort(ports)
		ports = slices.Compact(ports)
		if inherited && (known.ports != nil || len(r.aliases) < maxAliases) {
			r.aliases[name] = alias{slices.Clone(ports), now.Add(r.Keep)}
		}
	}
	return ports
}
