package node

import (
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/macaddress"
	"github.com/strongroom/strongroom/internal/catalogue/netconf"
)

// The values of the network block are written into the files of systemd-networkd and chrony. None of these formats
// accepts white space, a wildcard or a comment.

var (
	interfaceNames = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_.-]{0,14}$`)
	domainLabel    = regexp.MustCompile(`^[A-Za-z0-9]([A-Za-z0-9_-]{0,61}[A-Za-z0-9])?$`)
)

func interfaceName(key, text string) (string, error) {
	switch {
	case !interfaceNames.MatchString(text):
		return invalid("use a letter and up to 14 further letters, digits, dots, dashes and underscores",
			"%s: invalid interface name %q", key, text)
	case slices.Contains([]string{"lo", "all", "default", "bonding_masters"}, text):
		return invalid("choose another name", "%s: the kernel reserves the name %q", key, text)
	}
	return text, nil
}

func macAddress(key, text string) (string, error) {
	mac, err := macaddress.Parse(text)
	if err != nil {
		return invalid(`for example "52:54:00:12:34:56"`, "%s: %q is not the MAC address of a port: %w", key, text, err)
	}
	return mac.String(), nil
}

func bondMode(key, text string) (string, error) {
	switch strings.ToLower(text) {
	case netconf.LACP, "lacp", "4":
		return netconf.LACP, nil
	case netconf.ActiveBackup, "1":
		return netconf.ActiveBackup, nil
	}
	return invalid(`use "802.3ad" (LACP) or "active-backup"`, "%s: unsupported bond mode %q", key, text)
}

func isDomain(text string) bool {
	labels := strings.Split(text, ".")
	return len(text) <= 253 && strings.Trim(labels[len(labels)-1], "0123456789") != "" &&
		!slices.ContainsFunc(labels, func(label string) bool { return !domainLabel.MatchString(label) })
}

func ownHostName(key, text string) (string, error) {
	if len(text) > 64 || !isDomain(text) {
		return invalid(`use at most 64 letters, digits, dashes and dots, for example "vault-1"`,
			"%s: invalid host name %q", key, text)
	}
	return text, nil
}

func searchDomain(key, text string) (string, error) {
	if domain := strings.TrimSuffix(text, "."); isDomain(domain) {
		return domain, nil
	}
	return invalid(`write one domain in each entry, for example ["example.net"]`, "%s: invalid domain %q", key, text)
}

func timeServer(key, text string) (string, error) {
	if name := strings.TrimSuffix(text, "."); isDomain(name) {
		return name, nil
	}
	if address, err := hostAddress(key, text); err == nil {
		return address, nil
	}
	return invalid(`write one name or address in each entry, without a port or options: ["ntp.example.net"]`,
		"%s: invalid time server %q", key, text)
}

// usable reports whether another machine can have an address.
func usable(a netip.Addr) bool {
	return (a.IsGlobalUnicast() || a.IsLinkLocalUnicast()) && a.Zone() == "" && !a.Is4In6()
}

func gateway(key, text string) (string, error) {
	a, err := netip.ParseAddr(text)
	if err != nil || !usable(a) {
		return invalid(`write an address without a prefix length or a port, for example "192.0.2.1"`,
			"%s: %q is not the address of another machine", key, text)
	}
	return a.String(), nil
}

func hostAddress(key, text string) (string, error) {
	if a, err := netip.ParseAddr(text); err == nil && a.Is6() && a.IsLinkLocalUnicast() {
		return invalid("use a global address of the server", "%s: %q is a link-local address", key, text)
	}
	return gateway(key, text)
}

func interfaceAddress(key, text string) (string, error) {
	const hint = `write the node's address with the length of its network: "192.0.2.7/24" or "2001:db8::7/64"`
	p, err := netip.ParsePrefix(text)
	_, bare := netip.ParseAddr(text)
	switch {
	case bare == nil:
		return invalid(hint, "%s: %q has no prefix length", key, text)
	case err != nil || !usable(p.Addr()) || p.Bits() == 0:
		return invalid(hint, "%s: %q is not an address for an interface", key, text)
	case p.Addr().Is4() && p.Bits() < 31 && (p == p.Masked() || !p.Contains(p.Addr().Next())):
		return invalid(hint, "%s: %q is the address of the network itself, or its broadcast address", key, text)
	}
	return p.String(), nil
}

const defaultRoute = "default"

func routeDestination(key, text string) (string, error) {
	if text == defaultRoute {
		return text, nil
	}
	p, problem, hint := parseNetwork(text)
	if problem != "" {
		return invalid(hint+`; or write "default"`, "%s: %q %s", key, text, problem)
	}
	return p.String(), nil
}
