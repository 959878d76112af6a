package inventory

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"regexp"
	"strings"
	"unicode"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/names"
)

const maxHostLength = 253

var (
	looksLikeIPv4  = regexp.MustCompile(`^[0-9.]+$`).MatchString
	hasLeadingZero = regexp.MustCompile(`(^|\.)0[0-9]`).MatchString
)

// ParseIP returns an IP address, or the reason why the text is none.
func ParseIP(text string) (netip.Addr, error) {
	address, err := netip.ParseAddr(text)
	_, notWithPort := netip.ParseAddrPort(text)
	switch {
	case err == nil:
		return address, nil
	case notWithPort == nil:
		return address, hints.With(fmt.Errorf("%q has a port", text), "write only the address")
	case looksLikeIPv4(text) && hasLeadingZero(text):
		return address, hints.With(fmt.Errorf("%q has a leading zero, which some programs read as octal", text), "leave the zero out")
	}
	return address, fmt.Errorf("%q is not an IP address", text)
}

// ParseHost returns an IP address or a DNS name in its usual spelling, without a final dot.
func ParseHost(text string) (string, error) {
	address, err := ParseIP(text)
	if err == nil {
		return address.String(), nil
	}
	if looksLikeIPv4(text) {
		return "", err
	}
	name := strings.ToLower(strings.TrimSuffix(text, "."))
	if len(name) > maxHostLength || !names.IsHost(name) {
		return "", explainName(text)
	}
	return name, nil
}

// explainName does not repeat a URL, which may contain a password.
func explainName(text string) error {
	if u, err := url.Parse(text); err == nil && u.Hostname() != "" {
		return hints.With(errors.New("this is a URL, and not a DNS name"), "write "+u.Hostname())
	}
	if host, port, err := net.SplitHostPort(text); err == nil && host != "" && looksLikeIPv4(port) {
		return hints.With(fmt.Errorf("%q has a port", text), "write "+host)
	}
	switch {
	case len(text) > maxHostLength:
		return fmt.Errorf("the name is longer than %d characters", maxHostLength)
	case strings.HasPrefix(text, "*"):
		return hints.With(fmt.Errorf("%q is a wildcard", text), "write one name")
	case strings.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII }):
		return hints.With(fmt.Errorf("%+q contains characters outside ASCII", text), "write an international name as DNS has it, with xn--")
	}
	return hints.With(fmt.Errorf("%q is not a DNS name", text),
		"use parts of up to 63 letters, digits and inner dashes, with dots between them")
}

// CanonicalBMC returns one spelling for all those of a BMC's HOST or HOST:PORT.
func CanonicalBMC(address string) string {
	u := url.URL{Host: address}
	host, err := ParseHost(u.Hostname())
	switch {
	case err != nil:
		return address
	case u.Port() != "":
		return net.JoinHostPort(host, u.Port())
	case strings.Contains(host, ":"):
		return "[" + host + "]"
	}
	return host
}
