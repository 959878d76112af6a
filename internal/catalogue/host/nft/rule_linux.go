package nft

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"
)

// ruleText writes a rule's expressions in the normal form; see NormalRule. Unsupported
// expressions become "unknown(…)", which no expected rule contains, so that a rule with such a part never equals the rule
// without it.
func ruleText(family nftables.TableFamily, sets map[string]decodedSet, list []expression) string {
	d := ruleDecoder{sets: sets, registers: map[uint32]*load{}}
	switch family {
	case nftables.TableFamilyIPv4:
		d.network.protocol = "ip"
	case nftables.TableFamilyIPv6:
		d.network.protocol = "ip6"
	}
	d.family = family
	for i := 0; i < len(list); i++ {
		if i+1 < len(list) && (d.pair(list[i], list[i+1]) || d.redirect(list[i], list[i+1])) {
			i++
			continue
		}
		if read := d.dnat(list[i:]); read > 0 {
			i += read - 1
			continue
		}
		d.expression(list[i])
	}
	d.clear()
	var out []string
	for _, p := range d.parts {
		if !p.implied {
			out = append(out, p.text)
		}
	}
	return strings.Join(out, " ")
}

type ruleDecoder struct {
	family    nftables.TableFamily
	sets      map[string]decodedSet
	registers map[uint32]*load
	parts     []*part

	network   layer // "ip", "ip6"
	transport layer // "tcp", "udp", "th" for one of several, …
}

// part is one word group of the rule. It is implied when a later one cannot be read without it:
// "meta l4proto tcp" before "tcp dport 8200" is left out, as nft does.
type part struct {
	text    string
	implied bool
}

// layer is a protocol that the rule has tested, and the part that did.
type layer struct {
	protocol string
	test     *part
}

func (l *layer) imply() {
	if l.test != nil {
		l.test.implied = true
	}
}

// load is a register with data of the packet.
type load struct {
	fields []field // its content, in order; none when unsupported
	name   string  // for unknown(…)
	size   int     // bytes loaded
	mask   []byte  // of a bitwise AND on the way
	used   bool
}

// field is a piece of the packet that can be matched.
type field struct {
	name string // "tcp dport"
	typ  dataType
	uses []*layer // what must have been tested before, and is implied
}

func (d *ruleDecoder) add(text string) *part {
	p := &part{text: text}
	d.parts = append(d.parts, p)
	return p
}

func (d *ruleDecoder) unknown(what string) { d.add("unknown(" + what + ")") }

// put fills a register. Previous content that was never tested is part of the rule and must not be lost.
func (d *ruleDecoder) put(register uint32, l *load) {
	if old, ok := d.registers[register]; ok {
		d.drop(old)
	}
	d.registers[register] = l
}

func (d *ruleDecoder) drop(l *load) {
	if !l.used {
		d.unknown(l.name)
	}
}

func (d *ruleDecoder) expression(e expression) {
	switch x := e.value.(type) {
	case *expr.Meta:
		d.meta(x)
	case *expr.Ct:
		d.ct(x)
	case *expr.Fib:
		d.fib(x)
	case *expr.Payload:
		d.payload(x)
	case *expr.Bitwise:
		d.bitwise(x)
	case *expr.Cmp:
		d.compare(x)
	case *expr.Range:
		d.inRange(x.Register, x.Op, interval{x.FromData, x.ToData})
	case *expr.Lookup:
		d.lookup(x)
	case *expr.Dynset:
		d.dynset(x)
	case *expr.Limit:
		d.add(limitText(x))
	case *expr.Log:
		d.add(logText(x))
	case *expr.Counter:
		d.add("counter")
	case *expr.Objref:
		if x.Type != unix.NFT_OBJECT_COUNTER {
			d.unknown("objref")
			return
		}
		d.add("counter name " + quoted(x.Name))
	case *expr.Reject:
		d.reject(x)
	case *expr.Verdict:
		d.verdict(x)
	case *expr.Match:
		d.xtMatch(x)
	case *expr.Target:
		d.xtTarget(x)
	default:
		d.unknown(e.name)
		d.clear() // it may have written to any register
	}
}

// clear forgets the registers.
func (d *ruleDecoder) clear() {
	for _, register := range slices.Sorted(maps.Keys(d.registers)) {
		d.drop(d.registers[register])
	}
	clear(d.registers)
}

// pair decodes the two comparisons that nft generates for a range.
func (d *ruleDecoder) pair(a, b expression) bool {
	from, ok := a.value.(*expr.Cmp)
	if !ok || from.Op != expr.CmpOpGte {
		return false
	}
	to, ok := b.value.(*expr.Cmp)
	if !ok || to.Op != expr.CmpOpLte || to.Register != from.Register {
		return false
	}
	d.inRange(from.Register, expr.CmpOpEq, interval{from.Data, to.Data})
	return true
}

func (d *ruleDecoder) meta(x *expr.Meta) {
	if x.SourceRegister {
		d.unknown(fmt.Sprintf("meta set %d", x.Key))
		return
	}
	l := &load{name: fmt.Sprintf("meta %d", x.Key)}
	switch x.Key {
	case expr.MetaKeyIIFNAME:
		l.fields, l.size = []field{{name: "iifname", typ: typeIfname}}, unix.IFNAMSIZ
	case expr.MetaKeyOIFNAME:
		l.fields, l.size = []field{{name: "oifname", typ: typeIfname}}, unix.IFNAMSIZ
	case expr.MetaKeyIIF:
		l.fields, l.size = []field{{name: "iif", typ: typeIfindex}}, 4
	case expr.MetaKeyOIF:
		l.fields, l.size = []field{{name: "oif", typ: typeIfindex}}, 4
	case expr.MetaKeyMARK:
		l.fields, l.size = []field{{name: "meta mark", typ: typeMark}}, 4
	case expr.MetaKeySKUID:
		l.fields, l.size = []field{{name: "meta skuid", typ: typeUID}}, 4
	case expr.MetaKeyPKTTYPE:
		l.fields, l.size = []field{{name: "meta pkttype", typ: typePacket}}, 1
	case expr.MetaKeyNFPROTO:
		l.fields, l.size = []field{{name: "meta nfproto", typ: typeNFProto}}, 1
	case expr.MetaKeyL4PROTO:
		l.fields, l.size = []field{{name: "meta l4proto", typ: typeProto}}, 1
	}
	d.put(x.Register, l)
}

func (d *ruleDecoder) ct(x *expr.Ct) {
	l := &load{name: fmt.Sprintf("ct %d", x.Key)}
	switch x.Key {
	case expr.CtKeySTATE:
		l.fields, l.size = []field{{name: "ct state", typ: typeCtState}}, 4
	case expr.CtKeySTATUS:
		l.fields, l.size = []field{{name: "ct status", typ: typeCtStatus}}, 4
	case expr.CtKeyDIRECTION:
		l.fields, l.size = []field{{name: "ct direction", typ: typeCtDirection}}, 1
	}
	d.put(x.Register, l)
}

// fib reads the type of an address, as the routing table has it.
func (d *ruleDecoder) fib(x *expr.Fib) {
	l := &load{name: "fib"}
	side := map[expr.Fib]string{
		{Register: x.Register, ResultADDRTYPE: true, FlagSADDR: true}: "saddr",
		{Register: x.Register, ResultADDRTYPE: true, FlagDADDR: true}: "daddr",
	}[*x]
	if side != "" {
		l.fields, l.size = []field{{name: "fib " + side + " type", typ: typeAddress}}, 4
	}
	d.put(x.Register, l)
}

func (d *ruleDecoder) payload(x *expr.Payload) {
	if x.OperationType != expr.PayloadLoad {
		d.unknown("payload set")
		return
	}
	l := &load{size: int(x.Len), name: fmt.Sprintf("payload %d,%d,%d", x.Base, x.Offset, x.Len)}
	switch x.Base {
	case expr.PayloadBaseNetworkHeader:
		l.fields = d.fieldsAt(d.networkHeader(), x.Offset, x.Len)
	case expr.PayloadBaseTransportHeader:
		l.fields = d.fieldsAt(d.transportHeader(), x.Offset, x.Len)
	}
	d.put(x.DestRegister, l)
}

// header lists fields by their offset.
type header map[uint32]field

func (d *ruleDecoder) networkHeader() header {
	uses := []*layer{&d.network}
	switch d.network.protocol {
	case "ip":
		return header{9: {"ip protocol", typeProto, uses}, 12: {"ip saddr", typeIPv4, uses}, 16: {"ip daddr", typeIPv4, uses}}
	case "ip6":
		return header{6: {"ip6 nexthdr", typeProto, uses}, 8: {"ip6 saddr", typeIPv6, uses}, 24: {"ip6 daddr", typeIPv6, uses}}
	}
	return nil
}

func (d *ruleDecoder) transportHeader() header {
	uses := []*layer{&d.transport}
	switch p := cmp.Or(d.transport.protocol, "th"); p {
	case "tcp", "udp", "udplite", "dccp", "sctp", "th":
		if p == "th" {
			uses = nil // the protocols are a part of their own
		}
		h := header{0: {p + " sport", typePort, uses}, 2: {p + " dport", typePort, uses}}
		if p == "tcp" {
			h[13] = field{"tcp flags", typeTCPFlags, uses}
		}
		return h
	case "icmp":
		if d.network.protocol != "ip6" {
			uses = append(uses, &d.network)
		}
		return header{0: {"icmp type", typeICMP, uses}, 1: {"icmp code", typeByte, uses}}
	case "ipv6-icmp":
		if d.network.protocol != "ip" {
			uses = append(uses, &d.network)
		}
		return header{0: {"icmpv6 type", typeICMPv6, uses}, 1: {"icmpv6 code", typeByte, uses}}
	}
	return nil
}

// fieldsAt names what a load covers: one field, several neighbours (nft joins their loads), or
// the leading bytes of an address.
func (*ruleDecoder) fieldsAt(h header, offset, length uint32) []field {
	var out []field
	for length > 0 {
		f, ok := h[offset]
		if !ok {
			return nil
		}
		out = append(out, f)
		size := uint32(f.typ.size)
		if length < size {
			if !f.typ.prefix {
				return nil
			}
			break
		}
		offset, length = offset+size, length-size
	}
	return out
}

func (d *ruleDecoder) bitwise(x *expr.Bitwise) {
	l, ok := d.registers[x.SourceRegister]
	if !ok || x.DestRegister != x.SourceRegister || l.mask != nil || l.used || len(l.fields) != 1 ||
		len(x.Mask) != l.size || len(x.Xor) != l.size || len(bytes.Trim(x.Xor, "\x00")) != 0 {
		if ok {
			l.fields = nil
		}
		d.unknown("bitwise")
		return
	}
	l.mask = x.Mask
}

var comparisons = map[expr.CmpOp]string{
	expr.CmpOpEq: "", expr.CmpOpNeq: "!= ", expr.CmpOpLt: "< ", expr.CmpOpLte: "<= ", expr.CmpOpGt: "> ", expr.CmpOpGte: ">= ",
}

// use returns the content of a register for a match.
func (d *ruleDecoder) use(register uint32) (*load, bool) {
	l, ok := d.registers[register]
	if !ok {
		d.unknown(fmt.Sprintf("register %d", register))
		return nil, false
	}
	l.used = true
	if len(l.fields) == 0 {
		d.unknown(l.name)
		return nil, false
	}
	return l, true
}

// match writes a field with its value, and marks the tests that the field implies.
func (d *ruleDecoder) match(f field, op, value string) *part {
	for _, l := range f.uses {
		l.imply()
	}
	return d.add(f.name + " " + op + value)
}

func (d *ruleDecoder) compare(x *expr.Cmp) {
	l, ok := d.use(x.Register)
	if !ok {
		return
	}
	op, ok := comparisons[x.Op]
	if !ok {
		d.unknown("cmp")
		return
	}
	f := l.fields[0]
	switch {
	case f.typ.flags:
		d.compareFlags(f, l, x, op)
	case l.mask != nil && f.typ.prefix:
		d.comparePrefix(f, l, x, op)
	case l.mask != nil:
		d.compareMasked(f, l, x, op)
	case f.name == "iifname" || f.name == "oifname": // shorter than the register with a final *
		d.match(f, op, f.typ.format(x.Data))
	case len(x.Data) != l.size:
		d.unknown("cmp of another length")
	case len(l.fields) > 1 || l.size < f.typ.size:
		d.compareSeveral(l, x, op)
	default:
		d.compareField(f, x, op)
	}
}

func (d *ruleDecoder) compareField(f field, x *expr.Cmp, op string) {
	p := d.match(f, op, f.typ.format(x.Data))
	if x.Op != expr.CmpOpEq {
		return
	}
	switch f.name {
	case "meta nfproto":
		d.network = layer{map[byte]string{unix.NFPROTO_IPV4: "ip", unix.NFPROTO_IPV6: "ip6"}[x.Data[0]], p}
	case "meta l4proto", "ip protocol":
		d.transport = layer{protocolNames[uint64(x.Data[0])], p}
	}
}

// compareFlags reads the ways in which nft tests flags: "ct state established" is one bit, "ct state != invalid" the whole field.
func (d *ruleDecoder) compareFlags(f field, l *load, x *expr.Cmp, op string) {
	zero := len(bytes.Trim(x.Data, "\x00")) == 0
	switch {
	case len(x.Data) != l.size || len(l.fields) != 1:
		d.unknown(f.name)
	case l.mask != nil && zero && x.Op == expr.CmpOpNeq:
		d.match(f, "", f.typ.format(l.mask))
	case l.mask != nil && zero && x.Op == expr.CmpOpEq:
		d.match(f, "! ", f.typ.format(l.mask))
	case l.mask != nil:
		d.compareMasked(f, l, x, op)
	case x.Op == expr.CmpOpNeq:
		d.match(f, "!= ", f.typ.format(x.Data))
	case x.Op == expr.CmpOpEq:
		d.match(f, "== ", f.typ.format(x.Data))
	default:
		d.unknown(f.name)
	}
}

// compareMasked reads "meta mark & 0x000000ff == 0x00000001".
func (d *ruleDecoder) compareMasked(f field, l *load, x *expr.Cmp, op string) {
	if len(x.Data) != f.typ.size || len(l.mask) != f.typ.size || x.Op != expr.CmpOpEq && x.Op != expr.CmpOpNeq {
		d.unknown("bitwise")
		return
	}
	mask := f.typ.numeric(l.mask)
	if f.typ.flags {
		mask = "(" + strings.ReplaceAll(mask, ",", "|") + ")"
	}
	d.match(f, "& "+mask+" "+cmp.Or(op, "== "), f.typ.format(x.Data))
}

// comparePrefix reads a CIDR of which the length is not a multiple of eight.
func (d *ruleDecoder) comparePrefix(f field, l *load, x *expr.Cmp, op string) {
	length, ok := maskLength(l.mask)
	if !f.typ.prefix || !ok || len(x.Data) != l.size || l.size > f.typ.size || x.Op != expr.CmpOpEq && x.Op != expr.CmpOpNeq {
		d.unknown("bitwise")
		return
	}
	d.match(f, op, f.typ.text(prefixInterval(padded(x.Data, f.typ.size), length)))
}

// compareSeveral reads one comparison over neighbouring fields, of which the last may be the
// leading bytes of an address: a CIDR whose length is a multiple of eight.
func (d *ruleDecoder) compareSeveral(l *load, x *expr.Cmp, op string) {
	if x.Op != expr.CmpOpEq && (x.Op != expr.CmpOpNeq || len(l.fields) > 1) {
		d.unknown("cmp of several fields")
		return
	}
	data := x.Data
	for _, f := range l.fields {
		if n := f.typ.size; len(data) >= n {
			d.compareField(f, &expr.Cmp{Op: x.Op, Data: data[:n]}, op)
			data = data[n:]
			continue
		}
		d.match(f, op, f.typ.text(prefixInterval(padded(data, f.typ.size), 8*len(data))))
	}
}

func padded(b []byte, size int) []byte { return append(slices.Clone(b), make([]byte, size-len(b))...) }

func maskLength(mask []byte) (int, bool) {
	length := 0
	for length < 8*len(mask) && mask[length/8]&(0x80>>(length%8)) != 0 {
		length++
	}
	return length, bytes.Equal(mask, prefixMask(length, len(mask)))
}

func prefixMask(length, size int) []byte {
	return prefixInterval(bytes.Repeat([]byte{0xff}, size), length).lo
}

func (d *ruleDecoder) inRange(register uint32, op expr.CmpOp, i interval) {
	l, ok := d.use(register)
	if !ok {
		return
	}
	f, text := l.fields[0], comparisons[op]
	if len(l.fields) != 1 || l.mask != nil || l.size != f.typ.size || len(i.lo) != l.size || len(i.hi) != l.size ||
		f.typ.words || op != expr.CmpOpEq && op != expr.CmpOpNeq {
		d.unknown("range")
		return
	}
	d.match(f, text, f.typ.text(i))
}

func (d *ruleDecoder) lookup(x *expr.Lookup) {
	if x.IsDestRegSet && x.DestRegister == unix.NFT_REG_VERDICT {
		d.verdictMap(x)
		return
	}
	if d.concatenation(x) {
		return
	}
	l, ok := d.use(x.SourceRegister)
	if !ok {
		return
	}
	set, ok := d.sets[x.SetName]
	f := l.fields[0]
	if !ok || x.IsDestRegSet || !set.plain || len(l.fields) != 1 || l.mask != nil || l.size != f.typ.size || set.size != l.size {
		d.unknown("lookup " + x.SetName)
		return
	}
	op := ""
	if x.Invert {
		op = "!= "
	}
	if !set.anonymous {
		d.match(f, op, "@"+x.SetName)
		return
	}
	d.match(f, op, braces(f.typ.list(set.intervals, set.merged)))
	if len(set.foreign) != 0 {
		d.unknown("set elements")
	}
}

// dynset reads "add @seen { ip saddr }" as far as an evaluation needs it: the set, and the field that is added.
func (d *ruleDecoder) dynset(x *expr.Dynset) {
	if d.record(x) {
		return
	}
	text := "dynset " + x.SetName
	adds := x.Operation == unix.NFT_DYNSET_OP_ADD || x.Operation == unix.NFT_DYNSET_OP_UPDATE
	if key, ok := d.registers[x.SrcRegKey]; ok && adds && len(key.fields) == 1 && key.mask == nil {
		key.used = true
		text += " " + key.fields[0].name
	}
	d.unknown(text)
	d.clear()
}

// verdictMap reads "tcp dport vmap { 22 : accept }". What it cannot read must not look like a mere test.
func (d *ruleDecoder) verdictMap(x *expr.Lookup) {
	if l, ok := d.registers[x.SourceRegister]; ok && len(l.fields) == 1 && l.mask == nil {
		f := l.fields[0]
		if elements, ok := d.sets[x.SetName].verdictMap(f.typ); ok && l.size == f.typ.size {
			l.used = true
			d.match(f, "vmap ", elements)
			return
		}
	}
	d.unknown("vmap " + x.SetName)
}

// verdicts that a packet can get in our rules. Others (queue, stolen) are unknown.
var verdicts = map[expr.VerdictKind]string{
	expr.VerdictAccept: "accept", expr.VerdictDrop: "drop", expr.VerdictReturn: "return",
	expr.VerdictContinue: "continue", expr.VerdictJump: "jump", expr.VerdictGoto: "goto",
}

func (d *ruleDecoder) verdict(x *expr.Verdict) { d.add(verdictText(x)) }

func verdictText(x *expr.Verdict) string {
	name, ok := verdicts[x.Kind]
	if !ok {
		return fmt.Sprintf("unknown(verdict %d)", x.Kind)
	}
	if x.Chain != "" {
		name += " " + x.Chain
	}
	return name
}

// Reasons of ICMP's "destination unreachable", as nft prints them.
var (
	icmpCodeNames = map[uint8]string{
		0: "net-unreachable", 1: "host-unreachable", 2: "prot-unreachable", 3: "port-unreachable",
		9: "net-prohibited", 10: "host-prohibited", 13: "admin-prohibited",
	}
	icmpv6CodeNames = map[uint8]string{
		0: "no-route", 1: "admin-prohibited", 3: "addr-unreachable", 4: "port-unreachable", 5: "policy-fail", 6: "reject-route",
	}
)

func (d *ruleDecoder) reject(x *expr.Reject) {
	byDefault := map[nftables.TableFamily]expr.Reject{
		nftables.TableFamilyIPv4:   {Type: unix.NFT_REJECT_ICMP_UNREACH, Code: 3},
		nftables.TableFamilyIPv6:   {Type: unix.NFT_REJECT_ICMP_UNREACH, Code: 4},
		nftables.TableFamilyINet:   {Type: unix.NFT_REJECT_ICMPX_UNREACH, Code: unix.NFT_REJECT_ICMPX_PORT_UNREACH},
		nftables.TableFamilyBridge: {Type: unix.NFT_REJECT_ICMPX_UNREACH, Code: unix.NFT_REJECT_ICMPX_PORT_UNREACH},
	}
	icmpx := []string{"no-route", "port-unreachable", "host-unreachable", "admin-prohibited"}
	icmp, icmpNames := "icmp", icmpCodeNames
	if d.network.protocol == "ip6" {
		icmp, icmpNames = "icmpv6", icmpv6CodeNames
	}
	switch {
	case *x == byDefault[d.family]:
		d.add("reject")
	case x.Type == unix.NFT_REJECT_TCP_RST:
		d.transport.imply()
		d.add("reject with tcp reset")
	case x.Type == unix.NFT_REJECT_ICMPX_UNREACH && int(x.Code) < len(icmpx):
		d.add("reject with icmpx " + icmpx[x.Code])
	case x.Type == unix.NFT_REJECT_ICMP_UNREACH && d.network.protocol != "" && icmpNames[x.Code] != "":
		d.add("reject with " + icmp + " " + icmpNames[x.Code])
	default:
		d.unknown(fmt.Sprintf("reject %d,%d", x.Type, x.Code))
	}
}

var limitUnits = map[expr.LimitTime]string{
	expr.LimitTimeSecond: "second", expr.LimitTimeMinute: "minute", expr.LimitTimeHour: "hour",
	expr.LimitTimeDay: "day", expr.LimitTimeWeek: "week",
}

// limitText always includes the burst: some versions of nft leave out the default.
func limitText(x *expr.Limit) string {
	over, unit := "", "packets"
	if x.Over {
		over = "over "
	}
	rate := strconv.FormatUint(x.Rate, 10)
	if x.Type == expr.LimitTypePktBytes {
		unit = "bytes"
		rate += " bytes"
	}
	return fmt.Sprintf("limit rate %s%s/%s burst %d %s", over, rate, limitUnits[x.Unit], x.Burst, unit)
}

// logText leaves out the level when it is nft's default.
func logText(x *expr.Log) string {
	levels := []string{"emerg", "alert", "crit", "err", "warn", "notice", "info", "debug", "audit"}
	out := "log"
	if len(x.Data) != 0 {
		out += " prefix " + quoted(string(x.Data))
	}
	has := func(attribute int) bool { return x.Key&(1<<attribute) != 0 }
	if has(unix.NFTA_LOG_GROUP) {
		out += fmt.Sprintf(" group %d", x.Group)
	}
	if has(unix.NFTA_LOG_SNAPLEN) && x.Snaplen != 0 {
		out += fmt.Sprintf(" snaplen %d", x.Snaplen)
	}
	if has(unix.NFTA_LOG_QTHRESHOLD) && x.QThreshold != 0 {
		out += fmt.Sprintf(" queue-threshold %d", x.QThreshold)
	}
	if has(unix.NFTA_LOG_LEVEL) && x.Level != expr.LogLevelWarning {
		if int(x.Level) < len(levels) {
			out += " level " + levels[x.Level]
		} else {
			out += fmt.Sprintf(" level %d", x.Level)
		}
	}
	if has(unix.NFTA_LOG_FLAGS) && x.Flags != 0 {
		out += fmt.Sprintf(" flags 0x%x", uint32(x.Flags))
	}
	return out
}
