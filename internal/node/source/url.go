package source

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/strongroom/strongroom/internal/base/fetch"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// kernelArgument names a URL on the kernel's command line.
const kernelArgument = "strongroom.node"

// url reads node.hcl from an https server. The URL may come from the network, because the server needs a certificate of one of the image's
// CAs: a rogue DHCP server cannot point to a server of its own.
func (s *Sources) url(ctx context.Context) (Document, error) {
	rawURL, from, err := s.findURL()
	if err != nil {
		return Document{}, err
	}
	u, err := fetch.ParseHTTPS(rawURL)
	if err != nil {
		return Document{}, fmt.Errorf("%s: %w", from, err)
	}
	roots, err := reference.ConfigServerCAs(s.Root)
	if err != nil {
		return Document{}, fmt.Errorf("cannot read node.hcl from the URL in %s: %w", from, err)
	}
	content, err := s.fetcher(fetch.Redacted(u)).Get(ctx, rawURL, roots, node.MaxConfigSize)
	if err != nil {
		return Document{}, fmt.Errorf("cannot read node.hcl from the URL in %s: %w", from, err)
	}
	if len(bytes.TrimSpace(content)) == 0 {
		return Document{}, fmt.Errorf("cannot read node.hcl from the URL in %s: %s is empty", from, fetch.Redacted(u))
	}
	return Document{fetch.Redacted(u), content}, nil
}

// findURL prefers the kernel command line, which is specific to this machine. from names the source in messages.
func (s *Sources) findURL() (rawURL, from string, err error) {
	rawURL, given, err := s.kernelURL()
	if err != nil {
		return "", "", err
	}
	if given {
		switch state := s.secureBoot(); state {
		case secureBootOff:
			return rawURL, "kernel argument " + kernelArgument, nil
		case secureBootOn:
			return "", "", hints.With(fmt.Errorf("kernel argument %s: not allowed with Secure Boot, because the command line is not signed", kernelArgument),
				"send the URL in DHCP option "+leaseOption+", or pass node.hcl as a credential")
		default:
			return "", "", hints.With(fmt.Errorf("kernel argument %s: cannot determine whether Secure Boot is on: %s", kernelArgument, state),
				"check that /sys/firmware/efi/efivars is mounted")
		}
	}
	return s.leaseURL()
}

// kernelURL returns the last of several arguments, as the kernel and systemd do.
func (s *Sources) kernelURL() (rawURL string, given bool, err error) {
	line, err := text.ReadFile(s.path("/proc/cmdline"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", false, fmt.Errorf("cannot read the kernel command line: %w", err)
	}
	for word := range strings.FieldsSeq(string(line)) {
		word = strings.Trim(word, `"`)
		if name, value, _ := strings.Cut(word, "="); name == kernelArgument {
			rawURL = strings.Trim(value, `"`)
		}
	}
	return rawURL, rawURL != "", nil
}
