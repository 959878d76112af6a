package node

import (
	"bytes"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
)

// ConfigServerCAPath is the file with the CA certificates for servers of node.hcl and of disk images: the builder's node_config_ca. It is
// part of the verified root, so that a document from the network is as trustworthy as the image.
const ConfigServerCAPath = "/usr/lib/strongroom/node-ca.pem"

// kernelArgument names a URL on the kernel's command line.
const kernelArgument = "strongroom.node"

// url reads node.hcl from an https server. The URL may come from the network, because the server needs a certificate of one of the image's
// CAs: a rogue DHCP server cannot point to a server of its own.
func (s *Sources) url(ctx context.Context) (Document, error) {
	rawURL, from, err := s.findURL()
	if err != nil {
		return Document{}, err
	}
	u, err := ParseHTTPS(rawURL)
	if err != nil {
		return Document{}, fmt.Errorf("%s: %w", from, err)
	}
	roots, err := ConfigServerCAs(s.Root)
	if err != nil {
		return Document{}, fmt.Errorf("cannot read node.hcl from the URL in %s: %w", from, err)
	}
	content, err := s.fetcher(redactedURL(u)).Get(ctx, rawURL, roots, maxConfigSize)
	if err != nil {
		return Document{}, fmt.Errorf("cannot read node.hcl from the URL in %s: %w", from, err)
	}
	if len(bytes.TrimSpace(content)) == 0 {
		return Document{}, fmt.Errorf("cannot read node.hcl from the URL in %s: %s is empty", from, redactedURL(u))
	}
	return Document{redactedURL(u), content}, nil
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
	if err != nil && !isNotExist(err) {
		return "", false, fmt.Errorf("cannot read the kernel command line: %w", err)
	}
	for _, word := range strings.Fields(string(line)) {
		word = strings.Trim(word, `"`)
		if name, value, _ := strings.Cut(word, "="); name == kernelArgument {
			rawURL = strings.Trim(value, `"`)
		}
	}
	return rawURL, rawURL != "", nil
}

// ConfigServerCAs reads [ConfigServerCAPath] below root.
func ConfigServerCAs(root string) (*x509.CertPool, error) {
	b, err := readLimited(filepath.Join(root, ConfigServerCAPath), certificates.MaxFile)
	if isNotExist(err) || err == nil && !bytes.Contains(b, []byte("-----")) {
		return nil, hints.With(errors.New("the image has no CA certificate for the server"), "bake the image with node_config_ca")
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the image's CA certificates: %w", err)
	}
	certs, err := certificates.Parse(b)
	if err != nil {
		return nil, fmt.Errorf("invalid %s: %w", ConfigServerCAPath, err)
	}
	return poolOf(certs), nil
}
