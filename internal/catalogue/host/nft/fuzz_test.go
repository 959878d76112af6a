package nft

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

func FuzzNormalRule(f *testing.F) {
	for _, s := range []string{
		`ip saddr { 10.0.0.0/9, 10.128.0.0/9 } tcp dport { 1-5, 6 } accept`, `log prefix "a { b" limit rate 5/second`,
		`iifname "lo" ct state related,established counter packets 1 bytes 2 accept`, `icmpv6 type { 134, nd-neighbor-solicit }`,
	} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		once := NormalRule(s)
		if twice := NormalRule(once); twice != once {
			t.Fatalf("%q becomes %q becomes %q", s, once, twice)
		}
	})
}

func FuzzNormalElements(f *testing.F) {
	f.Add("10.0.0.0/8 10.0.0.1-11.0.0.5")
	f.Add("::/0 fe80::1")
	f.Fuzz(func(t *testing.T, s string) {
		once, err := NormalElements(strings.Fields(s))
		if err != nil {
			return
		}
		twice, err := NormalElements(once)
		if err != nil || !slices.Equal(once, twice) {
			t.Fatalf("%q becomes %q becomes %q, %v", s, once, twice, err)
		}
	})
}

// FuzzDecide evaluates rules of recordings, which are only text.
func FuzzDecide(f *testing.F) {
	for _, s := range []string{
		`tcp dport vmap { 22 : accept, 8000-8999 : jump c } accept`, `ct state ! new,untracked log prefix "x" level info return`,
		`meta mark & 0x000000ff != 0x00000001 limit rate over 5/second burst 5 packets drop`, `unknown(match set) goto c`,
		`iifname { "lo", "eth*" } tcp flags & (fin|syn) == syn reject with tcp reset`, `ip saddr != @s counter name "x" drop`,
		`ip saddr . tcp dport @s dnat to 10.0.0.1:80`, `ip saddr vmap { 192.0.2.0/24 : jump c, * : drop }`,
	} {
		f.Add(s)
	}
	packet := Packet{
		Hook: "input", Interface: "eth0", Protocol: "tcp", Port: 8200,
		Source: netip.MustParseAddr("192.0.2.1"), Destination: netip.MustParseAddr("192.0.2.2"),
	}
	f.Fuzz(func(t *testing.T, rule string) {
		r := Ruleset{Tables: []Table{{Family: "ip", Name: "t", Sets: []Set{{Name: "s", Elements: []string{rule}}}, Chains: []Chain{
			{Name: "input", Hook: "input", Type: "filter", Policy: "drop", Rules: []string{rule, "jump c", "accept"}},
			{Name: "c", Rules: []string{rule, "jump c"}},
		}}}}
		r.DestinationPorts("tcp")
		r.SourceClasses("tcp")
		if d := r.Evaluator().Decide(packet); d.Rule == "" {
			t.Fatalf("%s, but no rule decides", d.Verdict)
		}
	})
}

// FuzzRule feeds the decoder what a kernel newer than we know might send.
func FuzzRule(f *testing.F) {
	seed := func(list ...expr.Any) {
		var attributes []netlink.Attribute
		for _, e := range list {
			b, err := expr.Marshal(unix.NFPROTO_INET, e)
			if err != nil {
				f.Fatal(err)
			}
			attributes = append(attributes, netlink.Attribute{Type: unix.NLA_F_NESTED | unix.NFTA_LIST_ELEM, Data: b})
		}
		b, err := netlink.MarshalAttributes(attributes)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(byte(unix.NFPROTO_INET), b)
	}
	seed(&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1}, &expr.Cmp{Register: 1, Data: []byte{6}},
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: 2, Len: 2},
		&expr.Range{Register: 1, FromData: []byte{0, 1}, ToData: []byte{0, 9}}, &expr.Verdict{Kind: expr.VerdictAccept})
	seed(&expr.Meta{Key: expr.MetaKeyNFPROTO, Register: 1}, &expr.Cmp{Register: 1, Data: []byte{2}},
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: 12, Len: 4},
		&expr.Bitwise{SourceRegister: 1, DestRegister: 1, Len: 4, Mask: []byte{255, 128, 0, 0}, Xor: make([]byte, 4)},
		&expr.Cmp{Register: 1, Data: []byte{10, 0, 0, 0}}, &expr.Counter{}, &expr.Log{Key: 1 << unix.NFTA_LOG_PREFIX, Data: []byte("x")})
	seed(&expr.Ct{Key: expr.CtKeySTATE, Register: 1}, &expr.Lookup{SourceRegister: 1, SetName: "s"},
		&expr.Limit{Rate: 5, Unit: expr.LimitTimeSecond}, &expr.Reject{}, &expr.Verdict{Kind: expr.VerdictJump, Chain: "c"})
	sets := map[string]decodedSet{"s": {plain: true, known: true, size: 2, keyType: typePort}}
	f.Fuzz(func(_ *testing.T, family byte, b []byte) {
		list, err := parseExpressions(family, b)
		if err == nil {
			_ = ruleText(nftables.TableFamily(family), sets, list)
		}
	})
}

func FuzzSet(f *testing.F) {
	f.Add([]byte{10, 0, 0, 0, 11, 0, 0, 0}, byte(0b10), true)
	f.Fuzz(func(t *testing.T, keys []byte, ends byte, isInterval bool) {
		var elements []element
		for i := 0; i*4 < len(keys); i++ {
			key := keys[4*i : min(4*i+4, len(keys))]
			elements = append(elements, element{key: key, intervalEnd: ends>>(i%8)&1 == 1})
		}
		set := decodeSet(&nftables.Set{Interval: isInterval, KeyType: nftables.TypeIPAddr}, elements)
		_ = set.elements()
	})
}
