package nft

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math/bits"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// dataType is a data type of nftables: how the bytes of a key read as text, and back.
type dataType struct {
	size     int // in bytes; parse and format see exactly so many
	format   func([]byte) string
	numeric  func([]byte) string // inside a range, where nft prints no names
	parse    func(string) ([]byte, bool)
	prefix   bool // ranges are written as CIDRs where they are one
	words    bool // values have no order, so that there are no ranges
	flags    bool // values are sets of bits
	wildcard bool // ranges are names with a final *
}

// ifnameSize is IFNAMSIZ of the kernel: the longest name of an interface, with its final NUL.
const ifnameSize = 16

// The types of our rules.
var (
	typeIPv4    = addressType(4)
	typeIPv6    = addressType(16)
	typePort    = namedType(2, nil)
	typeByte    = namedType(1, nil)
	typeProto   = namedType(1, protocolNames)
	typeICMP    = namedType(1, icmpTypeNames)
	typeICMPv6  = namedType(1, icmpv6TypeNames)
	typeNFProto = namedType(1, map[uint64]string{2: "ipv4", 10: "ipv6"})
	typeIfname  = dataType{size: ifnameSize, format: formatIfname, numeric: formatIfname, parse: parseIfname, words: true, wildcard: true}
	typeIfindex = dataType{size: 4, format: formatIfindex, numeric: formatIfindex, words: true} // its text is a typeIfname
	typeUID     = hostType(nil)
	typeMark    = dataType{size: 4, format: formatMark, numeric: formatMark, parse: parseMark, words: true}

	typeCtState     = flagsType(4, []string{"invalid", "established", "related", "new", 6: "untracked"})
	typeCtStatus    = flagsType(4, []string{"expected", "seen-reply", "assured", "confirmed", "snat", "dnat", 9: "dying"})
	typeCtDirection = namedType(1, map[uint64]string{0: "original", 1: "reply"})
	typeTCPFlags    = flagsType(1, []string{"fin", "syn", "rst", "psh", "ack", "urg", "ecn", "cwr"})
	typePacket      = namedType(1, map[uint64]string{0: "host", 1: "broadcast", 2: "multicast", 3: "other"})
	typeAddress     = hostType(map[uint64]string{
		0: "unspec", 1: "unicast", 2: "local", 3: "broadcast", 4: "anycast", 5: "multicast", 6: "blackhole", 7: "unreachable", 8: "prohibit",
	})
)

// dataTypes are the types of set keys, by nft's names.
var dataTypes = map[string]dataType{
	"ipv4_addr":    typeIPv4,
	"ipv6_addr":    typeIPv6,
	"inet_service": typePort,
	"inet_proto":   typeProto,
	"icmp_type":    typeICMP,
	"icmpv6_type":  typeICMPv6,
	"ifname":       typeIfname,
	"ct_state":     typeCtState,
	"ct_dir":       typeCtDirection,
	"fib_addrtype": typeAddress,
	"iface_index":  typeIfindex,
	"uid":          typeUID,
	"mark":         typeMark,
	"nf_proto":     typeNFProto,
	"pkt_type":     typePacket,
}

// Names as nft prints them.
var (
	protocolNames = map[uint64]string{
		1: "icmp", 2: "igmp", 6: "tcp", 17: "udp", 33: "dccp", 47: "gre", 50: "esp", 51: "ah",
		58: "ipv6-icmp", 108: "comp", 132: "sctp", 136: "udplite",
	}
	icmpTypeNames = map[uint64]string{
		0: "echo-reply", 3: "destination-unreachable", 4: "source-quench", 5: "redirect", 8: "echo-request",
		9: "router-advertisement", 10: "router-solicitation", 11: "time-exceeded", 12: "parameter-problem",
		13: "timestamp-request", 14: "timestamp-reply", 15: "info-request", 16: "info-reply",
		17: "address-mask-request", 18: "address-mask-reply",
	}
	icmpv6TypeNames = map[uint64]string{
		1: "destination-unreachable", 2: "packet-too-big", 3: "time-exceeded", 4: "parameter-problem",
		128: "echo-request", 129: "echo-reply", 130: "mld-listener-query", 131: "mld-listener-report",
		132: "mld-listener-done", 133: "nd-router-solicit", 134: "nd-router-advert",
		135: "nd-neighbor-solicit", 136: "nd-neighbor-advert", 137: "nd-redirect",
		138: "router-renumbering", 141: "ind-neighbor-solicit", 142: "ind-neighbor-advert",
		143: "mld2-listener-report",
	}
)

func addressType(size int) dataType {
	format := func(b []byte) string {
		a, _ := netip.AddrFromSlice(b)
		return a.String()
	}
	return dataType{
		size: size, format: format, numeric: format, prefix: true,
		parse: func(s string) ([]byte, bool) {
			a, err := netip.ParseAddr(s)
			if err != nil || a.Zone() != "" || len(a.AsSlice()) != size {
				return nil, false
			}
			return a.AsSlice(), true
		},
	}
}

func namedType(size int, names map[uint64]string) dataType {
	number := func(b []byte) uint64 {
		var wide [8]byte
		copy(wide[8-len(b):], b)
		return binary.BigEndian.Uint64(wide[:])
	}
	numeric := func(b []byte) string { return strconv.FormatUint(number(b), 10) }
	return dataType{
		size:    size,
		numeric: numeric,
		format: func(b []byte) string {
			if name, ok := names[number(b)]; ok {
				return name
			}
			return numeric(b)
		},
		parse: func(s string) ([]byte, bool) {
			n, err := strconv.ParseUint(s, 10, 8*size)
			if err != nil {
				for value, name := range names {
					if name == s {
						n, err = value, nil
					}
				}
			}
			if s == "icmpv6" && size == 1 && names[58] != "" { // nft accepts both names and prints one
				n, err = 58, nil
			}
			return binary.BigEndian.AppendUint64(nil, n)[8-size:], err == nil
		},
	}
}

// formatIfname quotes a name. A name without a final NUL is a prefix: "eth*".
func formatIfname(b []byte) string {
	if before, _, ok := bytes.Cut(b, []byte{0}); ok {
		return quoted(string(before))
	}
	return quoted(string(b) + "*")
}

func parseIfname(s string) ([]byte, bool) {
	name := strings.Trim(s, `"`)
	if name == "" || len(name) >= ifnameSize {
		return nil, false
	}
	if prefix, ok := strings.CutSuffix(name, "*"); ok {
		return []byte(prefix), true
	}
	return append([]byte(name), make([]byte, ifnameSize-len(name))...), true
}

// flagsType is a set of bits, in the order in which nft prints their names.
func flagsType(size int, names []string) dataType {
	number := func(b []byte) uint32 {
		if size == 1 {
			return uint32(b[0])
		}
		return binary.NativeEndian.Uint32(b)
	}
	format := func(b []byte) string {
		mask := number(b)
		if mask == 0 {
			return "0x0"
		}
		var out []string
		for rest := mask; rest != 0; rest &= rest - 1 {
			bit := bits.TrailingZeros32(rest)
			if bit >= len(names) || names[bit] == "" {
				return "0x" + strconv.FormatUint(uint64(mask), 16)
			}
			out = append(out, names[bit])
		}
		return strings.Join(out, ",")
	}
	parse := func(s string) ([]byte, bool) {
		var mask uint32
		if s == "0x0" {
			return make([]byte, size), true
		}
		for name := range strings.SplitSeq(s, ",") {
			bit := slices.Index(names, name)
			if bit < 0 || name == "" {
				return nil, false
			}
			mask |= 1 << bit
		}
		if size == 1 {
			return []byte{byte(mask)}, true
		}
		return binary.NativeEndian.AppendUint32(nil, mask), true
	}
	return dataType{size: size, format: format, numeric: format, parse: parse, words: true, flags: true}
}

// hostType is a number of four bytes in the byte order of the host.
func hostType(names map[uint64]string) dataType {
	t := namedType(4, names)
	swap := func(b []byte) []byte { return binary.BigEndian.AppendUint32(nil, binary.NativeEndian.Uint32(b)) }
	format := func(b []byte) string { return t.format(swap(b)) }
	return dataType{size: 4, format: format, numeric: format, words: true, parse: func(s string) ([]byte, bool) {
		b, ok := t.parse(s)
		return swap(b), ok
	}}
}

func formatMark(b []byte) string { return fmt.Sprintf("0x%08x", binary.NativeEndian.Uint32(b)) }

func parseMark(s string) ([]byte, bool) {
	n, err := strconv.ParseUint(s, 0, 32)
	return binary.NativeEndian.AppendUint32(nil, uint32(n)), err == nil
}

// formatIfindex names an interface of this network namespace, as nft does.
func formatIfindex(b []byte) string {
	index := int(binary.NativeEndian.Uint32(b))
	if i, err := net.InterfaceByIndex(index); err == nil {
		return quoted(i.Name)
	}
	return strconv.Itoa(index)
}

// interval is a closed range of keys; a single key has lo equal to hi.
type interval struct{ lo, hi []byte }

func (t dataType) text(i interval) string {
	if bytes.Equal(i.lo, i.hi) {
		return t.format(i.lo)
	}
	if length, ok := prefixLength(i); ok && t.prefix {
		return t.format(i.lo) + "/" + strconv.Itoa(length)
	} else if ok && t.wildcard && length%8 == 0 {
		return t.format(i.lo[:length/8])
	}
	return t.numeric(i.lo) + "-" + t.numeric(i.hi)
}

// prefixLength is ok when the interval is all addresses of one prefix.
func prefixLength(i interval) (int, bool) {
	length, host := 0, false
	for k := range i.lo {
		for bit := 7; bit >= 0; bit-- {
			lo, hi := i.lo[k]>>bit&1, i.hi[k]>>bit&1
			switch {
			case lo == hi && !host:
				length++
			case lo == 0 && hi == 1:
				host = true
			default:
				return 0, false
			}
		}
	}
	return length, true
}

// interval reads one element: a value, a CIDR, or a range "a-b".
func (t dataType) interval(s string) (interval, bool) {
	if v, ok := t.parse(s); ok {
		return interval{v, v}, true
	}
	if t.prefix {
		if p, err := netip.ParsePrefix(s); err == nil && len(p.Addr().AsSlice()) == t.size {
			return prefixInterval(p.Addr().AsSlice(), p.Bits()), true
		}
	}
	if t.words {
		return interval{}, false
	}
	for i := range s { // names have dashes too: every dash may be the one of the range
		if s[i] != '-' {
			continue
		}
		lo, ok := t.parse(s[:i])
		if !ok {
			continue
		}
		if hi, ok := t.parse(s[i+1:]); ok && bytes.Compare(lo, hi) <= 0 {
			return interval{lo, hi}, true
		}
	}
	return interval{}, false
}

func prefixInterval(address []byte, length int) interval {
	lo, hi := slices.Clone(address), slices.Clone(address)
	for k := range address {
		keep := min(max(length-8*k, 0), 8)
		mask := byte(0xff << (8 - keep))
		lo[k] &= mask
		hi[k] |= ^mask
	}
	return interval{lo, hi}
}

// list writes intervals in order. With merge, those that overlap or touch become one, as nft's
// own auto-merge does: how a set is split does not change what it matches.
func (t dataType) list(list []interval, merge bool) []string {
	list = slices.Clone(list)
	slices.SortFunc(list, func(a, b interval) int { return bytes.Compare(a.lo, b.lo) })
	out := make([]string, 0, len(list))
	for i := 0; i < len(list); i++ {
		at := list[i]
		for merge && i+1 < len(list) && touches(at.hi, list[i+1].lo) {
			i++
			if bytes.Compare(list[i].hi, at.hi) > 0 {
				at.hi = list[i].hi
			}
		}
		out = append(out, t.text(at))
	}
	return slices.Compact(out)
}

// touches reports whether nothing lies between hi and lo.
func touches(hi, lo []byte) bool {
	next, ok := step(hi, 1)
	return !ok || bytes.Compare(lo, next) <= 0
}

// step adds one to a big-endian number, or takes one away. It is not ok at the end of the range.
func step(b []byte, by int) ([]byte, bool) {
	out := slices.Clone(b)
	for k := len(out) - 1; k >= 0; k-- {
		out[k] += byte(by)
		if by > 0 && out[k] != 0 || by < 0 && out[k] != 0xff {
			return out, true
		}
	}
	return out, false
}

// NormalElements writes addresses, CIDRs and ranges of one family as the elements of a Set read:
// overlapping and adjacent ones joined, as CIDR where they are one and as "a-b" where not, sorted.
func NormalElements(elements []string) ([]string, error) {
	if len(elements) == 0 {
		return []string{}, nil
	}
	t := typeIPv4
	if strings.Contains(elements[0], ":") {
		t = typeIPv6
	}
	var list []interval
	for _, e := range elements {
		i, ok := t.interval(strings.TrimSpace(e))
		if !ok {
			return nil, fmt.Errorf("invalid set element %q: not an address, CIDR or range of the family of %q", e, elements[0])
		}
		list = append(list, i)
	}
	return t.list(list, true), nil
}

func hexText(b []byte) string { return "0x" + hex.EncodeToString(b) }

// quoted writes a string as nft does, which has no escapes. A string that nft cannot write (another tool did) is escaped, so
// that it cannot look like more than a string.
func quoted(s string) string {
	if strings.ContainsFunc(s, func(r rune) bool { return r == '"' || !strconv.IsPrint(r) }) {
		escaped := strconv.Quote(s)
		return `"` + strings.ReplaceAll(escaped[1:len(escaped)-1], `\"`, `\x22`) + `"`
	}
	return `"` + s + `"`
}
