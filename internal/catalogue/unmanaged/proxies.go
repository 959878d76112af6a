package unmanaged

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

var errNotAProxy = fmt.Errorf("%w, so hostcheck does not connect: add this host's address to "+
	"proxy_protocol_authorized_addrs, and restart the server before you verify again", errHungUp)

// turnsAway reports whether a listener admits only proxies, and a connection from this host is none of theirs. Such a
// connection must not be tried: OpenBao closes the listener for good when it turns one away.
func (s *Server) turnsAway(l listener) bool {
	target, _ := netip.ParseAddrPort(l.address) // With a host name, the source is unknown, and no network contains it.
	source := target.Addr()
	if source.Is4() && source.IsLoopback() {
		source = netip.AddrFrom4([4]byte{127, 0, 0, 1})
	}
	if l.block != nil {
		return !l.block.admits(source)
	}
	return slices.ContainsFunc(s.listenerBlocks(), func(b *listenerBlock) bool {
		_, port := splitAddress(b.address())
		mayBeIt := port == 0 || port == target.Port()
		return mayBeIt && !b.admits(source)
	})
}

func (b *listenerBlock) admits(source netip.Addr) bool {
	if b.setting("proxy_protocol_behavior") != "deny_unauthorized" {
		return true
	}
	for proxy := range strings.SplitSeq(strings.Join(b.Texts("proxy_protocol_authorized_addrs"), ","), ",") {
		proxy = strings.TrimSpace(proxy)
		if network, err := netip.ParsePrefix(proxy); err == nil && network.Contains(source) {
			return true
		}
		if address, err := netip.ParseAddr(proxy); err == nil && address == source {
			return true
		}
	}
	return false
}
