package network

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// An 802.1Q tag follows the two addresses of a frame.
const (
	tagOffset = 12
	tagLength = 4
)

// Trunk is the port of a switch that drops frames without a tag.
type Trunk struct {
	VLAN uint16
	DHCP bool // whether the DHCP server answers there
}

// SetTrunk makes the segment a VLAN for a machine that is attached later.
func (n *Network) SetTrunk(l *Lease, trunk Trunk) {
	n.mu.Lock()
	defer n.mu.Unlock()
	l.trunk = trunk
}

func (n *Network) tagOf(l *Lease) []byte {
	n.mu.Lock()
	defer n.mu.Unlock()
	if l.trunk.VLAN == 0 {
		return nil
	}
	return binary.BigEndian.AppendUint16([]byte{0x81, 0x00}, l.trunk.VLAN)
}

// untagged returns a machine's frame as the segment carries it, or nil if it does not belong there.
func (c *Cable) untagged(frame []byte) []byte {
	size := len(frame) - len(c.tag)
	if size < ethernetHeader || size > longestFrame || !bytes.HasPrefix(frame[tagOffset:], c.tag) {
		return nil
	}
	return slices.Delete(frame, tagOffset, tagOffset+len(c.tag))
}

// tagged returns a frame of the segment as the machine gets it. Other cables share the frame.
func (c *Cable) tagged(frame []byte) []byte {
	if c.tag == nil {
		return frame
	}
	return slices.Concat(frame[:tagOffset], c.tag, frame[tagOffset:])
}
