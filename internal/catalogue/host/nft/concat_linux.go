package nft

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"
)

// concatenation reads a lookup of several fields in a named set: "ip daddr . tcp dport @services".
func (d *ruleDecoder) concatenation(x *expr.Lookup) bool {
	if x.IsDestRegSet || x.Invert {
		return false
	}
	loads := d.keyOf(x.SetName, x.SourceRegister)
	if loads == nil {
		return false
	}
	d.match(joinLoads(loads), "", "@"+x.SetName)
	return true
}

// record reads "update @refused { meta skuid . ip daddr }". Its key begins with a local account, so no other machine can
// enter the set in this way. For rules with other keys, see [ruleDecoder.dynset].
func (d *ruleDecoder) record(x *expr.Dynset) bool {
	onlyUpdates := x.Operation == unix.NFT_DYNSET_OP_UPDATE && x.SrcRegData == 0 && x.Timeout == 0 && !x.Invert && len(x.Exprs) == 0
	loads := d.keyOf(x.SetName, x.SrcRegKey)
	if !onlyUpdates || loads == nil || loads[0].fields[0].name != "meta skuid" {
		return false
	}
	key := joinLoads(loads)
	for _, l := range key.uses {
		l.imply()
	}
	d.add("update @" + x.SetName + " { " + key.name + " }")
	return true
}

// keyOf returns the fields that form a key of a named set, or nil unless there are several. They lie in consecutive
// registers, each padded to four bytes.
func (d *ruleDecoder) keyOf(name string, first uint32) []*load {
	set, ok := d.sets[name]
	if !ok || set.anonymous {
		return nil
	}
	byOffset := map[int]*load{}
	for register, l := range d.registers {
		if !l.used {
			byOffset[registerOffset(register)] = l
		}
	}
	var loads []*load
	start, size := registerOffset(first), 0
	for size < set.size {
		l := byOffset[start+size]
		if l == nil || len(l.fields) != 1 || l.mask != nil || l.size != l.fields[0].typ.size {
			return nil
		}
		loads, size = append(loads, l), size+(l.size+3)&^3
	}
	if len(loads) < 2 || size != set.size {
		return nil
	}
	return loads
}

// joinLoads marks the parts of a key as used, and returns them as one field.
func joinLoads(loads []*load) field {
	var joined field
	var names []string
	for _, l := range loads {
		l.used = true
		names, joined.uses = append(names, l.fields[0].name), append(joined.uses, l.fields[0].uses...)
	}
	joined.name = strings.Join(names, " . ")
	return joined
}

// registerOffset returns a register's place in bytes. Registers of 16 bytes and of 4 bytes share the same memory.
func registerOffset(register uint32) int {
	if register >= unix.NFT_REG32_00 {
		return int(register-unix.NFT_REG32_00) * 4
	}
	return (int(register) - unix.NFT_REG_1) * 16
}

// redirect reads "redirect to :53", for which nft first puts the port into a register.
func (d *ruleDecoder) redirect(a, b expression) bool {
	port, isValue := a.value.(*expr.Immediate)
	x, isRedirect := b.value.(*expr.Redir)
	if !isValue || !isRedirect || len(port.Data) != 2 || x.RegisterProtoMin != port.Register ||
		x.RegisterProtoMax != 0 && x.RegisterProtoMax != port.Register || x.Flags&^unix.NF_NAT_RANGE_PROTO_SPECIFIED != 0 {
		return false
	}
	d.add(fmt.Sprintf("redirect to :%d", binary.BigEndian.Uint16(port.Data)))
	return true
}

// serviceElement writes an element of a set of addresses with ports: "10.0.0.0/8 . 443".
func serviceElement(keyType string, e element) (string, bool) {
	name, ok := strings.CutSuffix(keyType, " . inet_service")
	address := dataTypes[name]
	last := e.keyEnd
	if len(last) == 0 {
		last = e.key
	}
	n := address.size
	if !ok || !address.prefix || slices.ContainsFunc([][]byte{e.key, last}, func(k []byte) bool { return len(k) != n+4 }) {
		return "", false
	}
	return address.text(interval{e.key[:n], last[:n]}) + " . " + typePort.text(interval{e.key[n : n+2], last[n : n+2]}), true
}
