package network

import (
	"net/netip"
	"strings"

	"github.com/miekg/dns"
)

const dnsPort = 53

// timePool is the domain of an image's default NTP servers, which resolves to the gateway.
const timePool = "pool.ntp.org."

// serveDNS is a DNS server for the names of the segment, over UDP and TCP.
func (n *Network) serveDNS() error {
	at := netip.AddrPortFrom(Gateway, dnsPort)
	packets, err := n.ListenPacket(at)
	if err != nil {
		return err
	}
	connections, err := n.Listen(at)
	if err != nil {
		return err
	}
	for _, server := range []*dns.Server{{PacketConn: packets}, {Listener: connections}} {
		server.Handler = dns.HandlerFunc(func(w dns.ResponseWriter, query *dns.Msg) {
			response := n.respond(query)
			if server.PacketConn != nil {
				size := dns.MinMsgSize
				if extended := query.IsEdns0(); extended != nil {
					size = int(extended.UDPSize())
				}
				response.Truncate(size)
			}
			w.WriteMsg(response)
		})
		n.run(func() {
			if err := server.ActivateAndServe(); err != nil && n.ctx.Err() == nil {
				n.log.Warn("the lab's DNS server stopped", "error", err)
			}
		})
	}
	return nil
}

// respond is authoritative for every name: an unknown one is NXDOMAIN.
func (n *Network) respond(query *dns.Msg) *dns.Msg {
	m := new(dns.Msg)
	m.SetReply(query)
	m.Authoritative, m.RecursionAvailable = true, true
	if len(query.Question) != 1 {
		m.Rcode = dns.RcodeFormatError
		return m
	}
	q := query.Question[0]
	name := strings.ToLower(q.Name)
	header := func(kind uint16) dns.RR_Header {
		return dns.RR_Header{Name: q.Name, Rrtype: kind, Class: dns.ClassINET, Ttl: 0}
	}
	if name == Service+"." {
		if q.Qtype == dns.TypeSRV {
			n.mu.Lock()
			defer n.mu.Unlock()
			for _, l := range n.leases {
				if l.Port != 0 {
					m.Answer = append(m.Answer, &dns.SRV{Hdr: header(dns.TypeSRV), Priority: 1, Weight: 1, Port: uint16(l.Port), Target: l.Host() + "."})
				}
			}
		}
		return m
	}
	address, ok := n.resolve(name)
	if !ok {
		m.Rcode = dns.RcodeNameError
		return m
	}
	if q.Qtype == dns.TypeA {
		m.Answer = append(m.Answer, &dns.A{Hdr: header(dns.TypeA), A: address.AsSlice()})
	}
	return m
}

// resolve returns the address of a name, which is in lower case and ends in a dot.
func (n *Network) resolve(name string) (netip.Addr, bool) {
	switch {
	case name == HostName+".":
		return Host, true
	case name == "gateway."+Domain+".", name == timePool, strings.HasSuffix(name, "."+timePool):
		return Gateway, true
	}
	lease, ok := n.find(func(l *Lease) bool { return name == l.Host()+"." })
	return lease.Address, ok
}

// Host is the full name of the machine: "node-1.lab".
func (l *Lease) Host() string { return l.Name + "." + Domain }
