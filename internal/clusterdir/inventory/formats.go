package inventory

import (
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/macaddress"
	"github.com/strongroom/strongroom/internal/base/sign"
	"github.com/strongroom/strongroom/internal/node/datadisk"
	"github.com/strongroom/strongroom/internal/node/hclfile"
	"github.com/strongroom/strongroom/internal/operate/redfish"
)

var (
	// A machine's name is also a file name, and a part of URLs.
	isMachineName = regexp.MustCompile(`^[a-z0-9][a-z0-9.-]{0,62}$`).MatchString
	isVariable    = regexp.MustCompile(`^[A-Za-z_]\w*$`).MatchString
)

// formats returns the formats of the keys. Relative paths begin in the directory of the file.
func (inv *Inventory) formats() map[string]hclfile.Format {
	path := func(text string) (string, error) {
		switch {
		case text == "" || strings.Contains(text, "\n"):
			return "", hints.With(errors.New("this is not a path"), "name a file, and do not paste its content")
		case filepath.IsAbs(text):
			return text, nil
		}
		return filepath.Join(filepath.Dir(inv.Path), text), nil
	}
	seedPath := func(text string) (string, error) {
		if filepath.IsAbs(text) {
			inv.outside = append(inv.outside, text)
		}
		return path(text)
	}
	all := map[string]func(string) (string, error){
		"path": path, "mac": mac, "host": ParseHost, "address": nodeAddress, "gateway": gateway, "network": network,
		"bmc":         redfish.ParseAddress,
		"fingerprint": func(text string) (string, error) { return text, redfish.CheckFingerprint(text) },
		"disk": func(text string) (string, error) {
			_, err := datadisk.ParseSelector(text)
			return text, err
		},
		"key": func(text string) (string, error) {
			if sign.IsTransit(text) {
				return text, sign.CheckTransit(text)
			}
			return seedPath(strings.TrimPrefix(text, "file:"))
		},
		"credential": func(text string) (string, error) {
			if name, file, named := strings.Cut(text, "="); named && !strings.ContainsAny(name, `/\`) {
				file, err := seedPath(file)
				return name + "=" + file, err
			}
			return seedPath(text)
		},
		"password": func(text string) (string, error) {
			switch kind, name, _ := strings.Cut(text, ":"); {
			case kind == "env" && isVariable(name):
				return text, nil
			case kind == "file":
				name, err := path(name)
				return "file:" + name, err
			}
			return "", hints.With(errors.New("this must be a reference, and not the password itself"),
				`write "env:NAME" for an environment variable, or "file:PATH"`)
		},
	}
	named := map[string]hclfile.Format{}
	for name, parse := range all {
		named[name] = func(key, text string) (string, error) {
			value, err := parse(text)
			if err != nil {
				return "", fmt.Errorf("%s: %w", key, err)
			}
			return value, nil
		}
	}
	return named
}

func mac(text string) (string, error) {
	address, err := macaddress.Parse(text)
	if err != nil {
		return "", hints.With(fmt.Errorf("%q is not the MAC address of a port: %w", text, err), `write it as "52:54:00:12:34:56"`)
	}
	return address.String(), nil
}

func gateway(text string) (string, error) {
	address, err := ParseIP(text)
	return address.String(), err
}

// nodeAddress is a host, or an IP address with the length of its network.
func nodeAddress(text string) (string, error) {
	prefix, err := netip.ParsePrefix(text)
	if err != nil {
		return ParseHost(text)
	}
	if prefix.Bits() == 0 || !prefix.Addr().IsGlobalUnicast() {
		return "", hints.With(fmt.Errorf("%q is not the address of a machine in its network", text), `write it as "10.1.0.11/24"`)
	}
	return prefix.String(), nil
}

func network(text string) (string, error) {
	if address, err := netip.ParseAddr(text); err == nil {
		return netip.PrefixFrom(address, address.BitLen()).String(), nil
	}
	if _, err := netip.ParsePrefix(text); err != nil {
		return "", hints.With(fmt.Errorf("%q is not an address or a network", text), `write "10.1.0.11" or "10.1.0.0/24"`)
	}
	return text, nil
}
