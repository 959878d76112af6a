package machines

import (
	"cmp"
	"net"
	"net/netip"
	"regexp"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
)

// paddedIPv4 is how BMCs and firmware show an address. Only with all its zeros is it certainly decimal.
var paddedIPv4 = regexp.MustCompile(`^\d{3}(\.\d{3}){3}$`)

var padding = regexp.MustCompile(`\b0+(\d)`)

// CleanHost returns the usual spelling of a DNS name or an IP address. It returns anything else as it is.
func CleanHost(value string) string {
	if paddedIPv4.MatchString(value) {
		return padding.ReplaceAllString(value, "$1")
	}
	host, err := inventory.ParseHost(strings.Trim(value, "[]"))
	if err != nil {
		return value
	}
	return host
}

// cleanPrefix turns a netmask, after a slash or a space, into a prefix length.
func cleanPrefix(value string) string {
	parts := strings.FieldsFunc(value, func(r rune) bool { return r == '/' || r == ' ' })
	if len(parts) != 2 {
		return CleanHost(value)
	}
	length := lengthOfMask(CleanHost(parts[1]))
	if length == "" && !strings.Contains(value, "/") { // These are two values.
		return value
	}
	return CleanHost(parts[0]) + "/" + cmp.Or(length, parts[1])
}

// lengthOfMask returns "" for anything but a netmask.
func lengthOfMask(text string) string {
	ones, bits := net.IPMask(net.ParseIP(text).To4()).Size()
	if bits == 0 {
		return ""
	}
	return strconv.Itoa(ones)
}

// cleanGateway drops the prefix length with which a router shows its own address.
func cleanGateway(value string) string {
	value = cleanPrefix(value)
	if prefix, err := netip.ParsePrefix(value); err == nil {
		return prefix.Addr().String()
	}
	return value
}
