package watch

import (
	"testing"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// elementMessage returns a notification about an element with some milliseconds left.
func elementMessage(key uint32, left uint64) []byte {
	list := netlink.NewAttributeEncoder()
	list.String(unix.NFTA_SET_ELEM_LIST_SET, "peers")
	list.Nested(unix.NFTA_SET_ELEM_LIST_ELEMENTS, func(elements *netlink.AttributeEncoder) error {
		elements.Nested(unix.NFTA_LIST_ELEM, func(element *netlink.AttributeEncoder) error {
			element.Uint32(unix.NFTA_SET_ELEM_KEY, key)
			element.Uint64(unix.NFTA_SET_ELEM_EXPIRATION, left)
			return nil
		})
		return nil
	})
	return append([]byte{unix.NFPROTO_INET, 0, 0, 0}, must.Get(list.Encode())...)
}

func FuzzElementOf(f *testing.F) {
	f.Add(elementMessage(1, 1000), uint32(1), uint64(5))
	f.Add([]byte{1}, uint32(2), uint64(1000))
	first, _ := elementOf(elementMessage(1, 1000))
	f.Fuzz(func(t *testing.T, message []byte, key uint32, left uint64) {
		if element, ok := elementOf(message); ok && element == "" {
			t.Error("a valid message describes nothing")
		}
		other, ok := elementOf(elementMessage(key, left))
		if same := other == first; !ok || same != (key == 1) {
			t.Errorf("the key %d with %d ms left gives %q, and the key 1 gives %q", key, left, other, first)
		}
	})
}
