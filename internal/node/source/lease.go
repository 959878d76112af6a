package source

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
)

// leaseOption is the DHCP option with the URL of node.hcl: the first of the site-specific ones of RFC 3942. The node requests it
// (RequestOptions= in 80-strongroom.network), because servers send only requested options.
const leaseOption = "224"

// leaseDirectory has a file for each interface, named by its index. The files are private to systemd-networkd ("do not parse"), but the
// public interface is D-Bus, which the image does not have. systemd 252 and 257, those of the two distributions, write private options in
// the same format, and the tests have leases of both.
const leaseDirectory = "/run/systemd/netif/leases"

// maxLeaseSize is far more than a DHCP message in hexadecimal.
const maxLeaseSize = 64 << 10

// leaseURL returns the URL in the DHCP leases of all interfaces, or errNotFound.
func (s *Sources) leaseURL() (rawURL, from string, err error) {
	files, err := os.ReadDir(s.path(leaseDirectory))
	if errors.Is(err, fs.ErrNotExist) {
		return "", "", errNotFound
	}
	if err != nil {
		return "", "", fmt.Errorf("cannot read DHCP leases: %w", err)
	}
	for _, f := range files {
		// The temporary name of a lease that is being written ends in a dot and six letters.
		if strings.Trim(f.Name(), "0123456789") != "" {
			continue
		}
		content, err := text.ReadFileUpTo(filepath.Join(s.path(leaseDirectory), f.Name()), maxLeaseSize)
		if errors.Is(err, fs.ErrNotExist) {
			continue // expired meanwhile
		}
		if err != nil {
			return "", "", fmt.Errorf("cannot read DHCP lease: %w", err)
		}
		value, err := leaseValue(content)
		if errors.Is(err, errNotFound) {
			continue
		}
		if err != nil {
			return "", "", fmt.Errorf("cannot use the DHCP lease of interface %s: %w", f.Name(), err)
		}
		if rawURL != "" && value != rawURL {
			return "", "", hints.With(errors.New("two interfaces have different URLs of node.hcl in their DHCP leases"), "send option "+leaseOption+" on one network only")
		}
		rawURL, from = value, "DHCP option "+leaseOption
	}
	if rawURL == "" {
		return "", "", errNotFound
	}
	return rawURL, from, nil
}

// leaseValue returns the option in a lease, or errNotFound. Some servers terminate text with a NUL, which RFC 2132 tells clients to accept.
func leaseValue(lease []byte) (string, error) {
	for line := range bytes.Lines(lease) {
		digits, found := bytes.CutPrefix(bytes.TrimSuffix(line, []byte("\n")), []byte("OPTION_"+leaseOption+"="))
		if !found {
			continue
		}
		value, err := hex.DecodeString(string(digits))
		if err != nil {
			return "", fmt.Errorf("option %s is not hexadecimal: unsupported version of systemd?", leaseOption)
		}
		value = bytes.TrimRight(value, "\x00")
		switch {
		case len(value) == 0:
			return "", errNotFound
		case bytes.ContainsFunc(value, func(r rune) bool { return r <= ' ' || r >= 0x7f }):
			return "", hints.With(fmt.Errorf("option %s contains characters that are invalid in a URL", leaseOption), "send it as text, for example https://config.example.net/node.hcl")
		}
		return string(value), nil
	}
	return "", errNotFound
}
