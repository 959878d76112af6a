package watch

import (
	"context"
	"fmt"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// nftables reports transactions that change a table, chain, rule or set.
func nftables(ctx context.Context, ready, changed func()) error {
	pending := balance{}
	return messages(ctx, unix.NETLINK_NETFILTER, []uint32{unix.NFNLGRP_NFTABLES}, ready, func(batch []netlink.Message) {
		if batch == nil {
			clear(pending)
			changed()
		}
		for _, m := range batch {
			if pending.showsChange(m) {
				changed()
			}
		}
	})
}

// balance counts the set elements that a transaction has added and deleted. One that adds just what it deletes is no
// change: in this way the outbound filter renews its elements every second.
type balance map[string]int

// mostElements bounds a balance. A larger transaction counts as a change.
const mostElements = 4096

func (b balance) showsChange(m netlink.Message) bool {
	switch m.Header.Type & 0xff { // The upper byte names the subsystem.
	case unix.NFT_MSG_NEWSETELEM:
		return !b.count(m, +1)
	case unix.NFT_MSG_DELSETELEM:
		return !b.count(m, -1)
	case unix.NFT_MSG_NEWGEN: // It ends each transaction.
		defer clear(b)
		return len(b) > 0
	}
	return true
}

func (b balance) count(m netlink.Message, step int) (ok bool) {
	element, ok := elementOf(m.Data)
	if !ok || len(b) >= mostElements {
		return false
	}
	b[element] += step
	if b[element] == 0 {
		delete(b, element)
	}
	return true
}

// elementOf returns all that a message says about an element and its set, except for the time that it has left.
func elementOf(data []byte) (element string, ok bool) {
	const headerSize = 4 // of struct nfgenmsg, which begins with the table's family
	if len(data) < headerSize {
		return "", false
	}
	list, err := netlink.NewAttributeDecoder(data[headerSize:])
	if err != nil {
		return "", false
	}
	text := fmt.Append(nil, data[0])
	note := func(a *netlink.AttributeDecoder) { text = fmt.Appendf(text, " %d=%x", a.Type(), a.Bytes()) }
	noteElement := func(a *netlink.AttributeDecoder) error {
		for a.Next() {
			if a.Type() != unix.NFTA_SET_ELEM_EXPIRATION {
				note(a)
			}
		}
		return nil
	}
	for list.Next() {
		if list.Type() != unix.NFTA_SET_ELEM_LIST_ELEMENTS {
			note(list)
			continue
		}
		list.Nested(func(elements *netlink.AttributeDecoder) error {
			for elements.Next() {
				elements.Nested(noteElement)
			}
			return nil
		})
	}
	return string(text), list.Err() == nil
}
