// Package pxe tells firmware what to load from the network, and serves those files by TFTP. [Listen] does so as a proxy
// DHCP server beside a site's own. The lab's DHCP server, which also hands out addresses, uses [Boot] and [TFTP].
package pxe

import (
	"slices"
	"strings"

	"github.com/insomniacslk/dhcp/dhcpv4"
	"github.com/insomniacslk/dhcp/iana"
)

// Boot names the boot file for each kind of client on one machine. A client whose file is empty is told nothing.
type Boot struct {
	UEFI   string // path on the TFTP server, for UEFI on x86-64
	ARM64  string // path on the TFTP server, for UEFI on arm64
	BIOS   string // path on the TFTP server, for a PC's BIOS
	Script string // URL, for iPXE, which sends its own request after the firmware has loaded it
	HTTP   string // URL, for UEFI HTTP boot
}

// The vendor classes of requests begin with these words, and a reply repeats the word.
const (
	pxeClient  = "PXEClient"
	httpClient = "HTTPClient"
)

// longestHeaderFile is the longest name that fits into the header of a DHCP message.
const longestHeaderFile = 127

// Name puts the client's boot file into a reply, and reports whether there is one.
func (b Boot) Name(request, reply *dhcpv4.DHCPv4) bool {
	file := b.file(request)
	if file == "" {
		return false
	}
	if len(file) <= longestHeaderFile {
		reply.BootFileName = file
	} else {
		reply.UpdateOption(dhcpv4.OptBootFileName(file))
	}
	if class(request) == httpClient {
		reply.UpdateOption(dhcpv4.OptClassIdentifier(httpClient))
	}
	return true
}

func (b Boot) file(request *dhcpv4.DHCPv4) string {
	switch architectures := request.ClientArch(); {
	case slices.Contains(request.UserClass(), "iPXE"):
		return b.Script
	case class(request) == httpClient:
		return b.HTTP
	case slices.Contains(architectures, iana.INTEL_X86PC):
		return b.BIOS
	case slices.Contains(architectures, iana.EFI_ARM64):
		return b.ARM64
	// RFC 4578 swapped these two numbers, and firmware for x86-64 sends either.
	case slices.Contains(architectures, iana.EFI_X86_64), slices.Contains(architectures, iana.EFI_BC):
		return b.UEFI
	}
	return ""
}

// class returns pxeClient or httpClient, or nothing for a client that does not want to boot.
func class(request *dhcpv4.DHCPv4) string {
	for _, c := range []string{pxeClient, httpClient} {
		if strings.HasPrefix(request.ClassIdentifier(), c) {
			return c
		}
	}
	return ""
}
