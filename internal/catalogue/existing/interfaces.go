package existing

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"math/bits"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// reachable is a way by which other machines reach the host: an interface with an address of the host.
type reachable struct {
	name    string
	address netip.Addr
}

// guestInterface matches the interfaces that lead to the host's own containers and virtual machines.
var guestInterface = lazy.Regexp(
	`^(lo|(docker|podman|cni|cni-podman|virbr|lxcbr|lxdbr|incusbr)\d+|docker_gwbridge|br-[0-9a-f]{12}|(veth|cali)[0-9a-f]{7,})$`)

// interfaces lists the addresses at which other machines reach the host, each with its interface.
func (r *run) interfaces() ([]reachable, error) {
	table, err := r.ReadFile("/proc/1/net/route")
	if err != nil {
		return nil, err
	}
	trie, err := r.ReadFile("/proc/1/net/fib_trie")
	if err != nil {
		return nil, err
	}
	var out []reachable
	add := func(i reachable) {
		if !guestInterface().MatchString(i.name) && !slices.Contains(out, i) {
			out = append(out, i)
		}
	}
	routes := parseRoutes(string(table))
	for _, address := range localAddresses(string(trie)) {
		// An address belongs to the interface of the narrowest route that contains it, which may be a default route.
		narrowest := -1
		for _, route := range routes {
			if route.to.Contains(address) {
				narrowest = max(narrowest, route.to.Bits())
			}
		}
		for _, route := range routes {
			if route.to.Contains(address) && route.to.Bits() == narrowest {
				add(reachable{route.name, address})
			}
		}
	}
	six, err := r.ReadFile("/proc/1/net/if_inet6")
	if err != nil && !isAbsent(err) { // The file is absent if IPv6 is off.
		return nil, err
	}
	for _, i := range parseAddresses6(string(six)) {
		if i.address.IsGlobalUnicast() {
			add(i)
		}
	}
	if len(out) == 0 {
		return nil, errors.New("no interface has an address")
	}
	return out, nil
}

type route struct {
	name string
	to   netip.Prefix
}

// parseRoutes reads /proc/net/route.
func parseRoutes(table string) []route {
	const destination, mask = 1, 7
	var out []route
	for line := range strings.Lines(table) {
		f := strings.Fields(line)
		if len(f) <= destination {
			continue
		}
		to, err := strconv.ParseUint(f[destination], 16, 32)
		if err != nil {
			continue // the heading
		}
		var ones uint64
		if len(f) > mask {
			ones, _ = strconv.ParseUint(f[mask], 16, 32)
		}
		address, _ := netip.AddrFromSlice(binary.NativeEndian.AppendUint32(nil, uint32(to)))
		out = append(out, route{f[0], netip.PrefixFrom(address, bits.OnesCount64(ones))})
	}
	return out
}

// parseAddresses6 reads /proc/net/if_inet6, whose fields are address, index, length, scope, flags and name.
func parseAddresses6(table string) []reachable {
	var out []reachable
	for line := range strings.Lines(table) {
		if f := strings.Fields(line); len(f) == 6 {
			if b, err := hex.DecodeString(f[0]); err == nil && len(b) == 16 {
				out = append(out, reachable{f[5], netip.AddrFrom16([16]byte(b))})
			}
		}
	}
	return out
}

// localAddresses reads the host's own IPv4 addresses from /proc/net/fib_trie, where each is followed by its kind.
func localAddresses(trie string) []netip.Addr {
	var out []netip.Addr
	last := ""
	for line := range strings.Lines(trie) {
		line = strings.TrimSpace(line)
		if address, ok := strings.CutPrefix(line, "|-- "); ok {
			last = address
			continue
		}
		a, err := netip.ParseAddr(last)
		if line == "/32 host LOCAL" && err == nil && !a.IsLoopback() && !slices.Contains(out, a) {
			out = append(out, a)
		}
	}
	return out
}

// ownAddresses lists the addresses in the network namespace of a process, without those of IPv4 for loopback.
func ownAddresses(h host.Host, pid int) ([]netip.Addr, error) {
	trie, err := h.ReadFile(fmt.Sprintf("/proc/%d/net/fib_trie", pid))
	if err != nil {
		return nil, err
	}
	out := localAddresses(string(trie))
	six, err := h.ReadFile(fmt.Sprintf("/proc/%d/net/if_inet6", pid))
	if err != nil && !isAbsent(err) {
		return nil, err
	}
	for _, i := range parseAddresses6(string(six)) {
		out = append(out, i.address)
	}
	return out, nil
}
