// Package macaddress reads MAC addresses as labels, firmware, switches and operating systems print them.
package macaddress

import (
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"strings"
)

const digits = 12

// Parse returns the address of a port. The digits may be in groups of one length, with colons, dashes, dots or
// spaces between them. The error does not repeat the text.
func Parse(text string) (net.HardwareAddr, error) {
	text = strings.TrimPrefix(strings.ToLower(text), "0x")
	if strings.Trim(text, "0123456789abcdef"+separators) != "" {
		return nil, errors.New("it contains other characters than hexadecimal digits and separators")
	}
	groups := split(text)
	joined := strings.Join(groups, "")
	address, err := hex.DecodeString(joined)
	switch {
	case len(joined) != digits || err != nil:
		return nil, fmt.Errorf("it has %d hexadecimal digits instead of %d", len(joined), digits)
	case !haveOneLength(groups):
		return nil, errors.New("its groups of digits differ in length")
	case address[0]&1 != 0:
		return nil, errors.New("it is a multicast address, because its first byte is odd")
	case [6]byte(address) == [6]byte{}:
		return nil, errors.New("all its digits are zero")
	}
	return address, nil
}

const separators = ":-. "

// split restores the leading zeros that the arp of macOS and Solaris leaves out.
func split(text string) []string {
	groups := strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(separators, r) })
	for i, group := range groups {
		if len(groups) == 6 && len(group) == 1 {
			groups[i] = "0" + group
		}
	}
	return groups
}

func haveOneLength(groups []string) bool {
	for _, group := range groups {
		if len(group) != len(groups[0]) {
			return false
		}
	}
	return true
}
