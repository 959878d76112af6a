package unmanaged

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/vault/backends"
)

var peersVerified = check{
	id: "vault-seal-authenticated",
	verify: func(r *run) {
		r.configured(func(s *Server) {
			const want = "TLS with verification, or connections on this host only"
			source := strings.Join(s.Paths, ", ") + " storage, seal"
			b, err := r.backends(s)
			if err != nil {
				r.unknown(source, want, err)
				return
			}
			around := backends.Surroundings{ReadFile: func(p string) ([]byte, error) { return r.ReadFile(s.OnHost(p)) }}
			found := b.Connections(around)
			if len(found.Weak) > 0 { // an agent of Consul often listens on the host's own address
				around.Addresses = r.ownAddresses()
				found = b.Connections(around)
			}
			var weak, fix []string
			for _, w := range found.Weak {
				weak, fix = append(weak, w.What), append(fix, "# "+w.Remedy)
			}
			if len(weak) > 0 {
				fix = slices.Concat([]string{"# first enable TLS at the other end, or the server will not start"}, fix)
				r.fail(source, want, list(weak, ""), append(slices.Compact(fix), s.restart())...)
			} else if len(found.Unknown) == 0 {
				r.pass(source, want, "no other connections of "+list(found.Examined, "the server"))
			}
			for _, err := range found.Unknown {
				r.unknown(source, want, err)
			}
		})
	},
}

// ownAddresses lists the addresses of the host. If they cannot be read, each address counts as another machine's.
func (r *run) ownAddresses() []netip.Addr {
	n, err := r.network()
	if err != nil {
		return nil
	}
	var out []netip.Addr
	for _, one := range n.outside {
		out = append(out, one.address.Addr())
	}
	return out
}
