package outbound

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/miekg/dns"
)

const (
	// lookupLead is how long after a lookup a client may still be trying to connect.
	lookupLead = 5 * time.Minute
	maxLookups = 4096
)

// lookups remembers the names for which clients got each address, because the firewall knows only the addresses that it
// refuses. The resolver returns them for a query of the class CHAOS and the type PTR, each with its age in place of a TTL.
type lookups struct {
	mu   sync.Mutex
	last map[lookup]time.Time
}

type lookup struct {
	address netip.Addr
	name    string
}

func isAboutLookups(q dns.Question) bool { return q.Qclass == dns.ClassCHAOS && q.Qtype == dns.TypePTR }

// note remembers the addresses in the answer to a question.
func (l *lookups) note(q dns.Question, answer *dns.Msg) {
	name := canonical(q.Name)
	_, addresses := follow(name, answer.Answer)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.last == nil {
		l.last = map[lookup]time.Time{}
	}
	for _, a := range addresses {
		l.last[lookup{a, name}] = time.Now()
	}
	for age := refusedFor + lookupLead; len(l.last) > maxLookups; age /= 2 {
		since := time.Now().Add(-age)
		maps.DeleteFunc(l.last, func(_ lookup, at time.Time) bool { return !at.After(since) })
	}
}

// answer takes the address itself as the name of the question.
func (l *lookups) answer(query *dns.Msg) *dns.Msg {
	answer := new(dns.Msg).SetReply(query)
	q := query.Question[0]
	address, _ := netip.ParseAddr(canonical(q.Name)) // No lookup has an invalid address.
	l.mu.Lock()
	defer l.mu.Unlock()
	for known, at := range l.last {
		if known.address == address {
			header := dns.RR_Header{Name: q.Name, Rrtype: q.Qtype, Class: q.Qclass, Ttl: uint32(time.Since(at).Seconds())}
			answer.Answer = append(answer.Answer, &dns.PTR{Hdr: header, Ptr: dns.Fqdn(known.name)})
		}
	}
	return answer
}

// namesOf asks the resolver at a port for the names that a client can have meant when it connected to an address.
func namesOf(ctx context.Context, port uint16, address netip.Addr, connected time.Time) ([]string, error) {
	query := new(dns.Msg).SetQuestion(address.String()+".", dns.TypePTR)
	query.Question[0].Qclass = dns.ClassCHAOS
	resolver := netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), port)
	answer, _, err := (&dns.Client{Net: "tcp"}).ExchangeContext(ctx, query, resolver.String())
	if err != nil {
		return nil, err
	}
	var names []string
	for _, record := range answer.Answer {
		age := time.Duration(record.Header().Ttl) * time.Second
		if name, ok := record.(*dns.PTR); ok && age <= time.Since(connected)+lookupLead {
			names = append(names, canonical(name.Ptr))
		}
	}
	slices.Sort(names)
	return names, nil
}
