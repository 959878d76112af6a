package pxe

import (
	"bytes"
	"cmp"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"testing"

	"github.com/insomniacslk/dhcp/dhcpv4"
	"github.com/insomniacslk/dhcp/iana"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

var (
	ours   = net.HardwareAddr{0x52, 0x54, 0, 0, 0, 1}
	theirs = net.HardwareAddr{0x52, 0x54, 0, 0, 0, 2}
	files  = Boot{UEFI: "x64.efi", ARM64: "aa64.efi", BIOS: "undionly.kpxe",
		Script: "http://192.0.2.2/boot.ipxe", HTTP: "http://192.0.2.2/boot.efi"}
	client = &net.UDPAddr{IP: net.IPv4(192, 0, 2, 100), Port: 4011}
)

func configFor(b Boot) Config {
	return Config{Address: netip.MustParseAddr("192.0.2.2"), Log: slog.New(slog.DiscardHandler),
		Boot: func(mac net.HardwareAddr) (Boot, bool) { return b, bytes.Equal(mac, ours) }}
}

// discover returns the first request of firmware.
func discover(t testing.TB, class string, architecture iana.Arch, changes ...dhcpv4.Modifier) *dhcpv4.DHCPv4 {
	t.Helper()
	request, err := dhcpv4.NewDiscovery(ours, append([]dhcpv4.Modifier{
		dhcpv4.WithOption(dhcpv4.OptClassIdentifier(fmt.Sprintf("%s:Arch:%05d:UNDI:003016", class, uint16(architecture)))),
		dhcpv4.WithOption(dhcpv4.OptClientArch(architecture)),
		dhcpv4.WithGeneric(dhcpv4.OptionClientMachineIdentifier, []byte("\x000123456789abcdef")),
	}, changes...)...)
	must.NoError(t, err)
	return request
}

func TestEachFirmwareGetsItsFile(t *testing.T) {
	ipxe := dhcpv4.WithGeneric(dhcpv4.OptionUserClassInformation, []byte("iPXE"))
	for _, c := range []struct {
		class        string
		architecture iana.Arch
		change       []dhcpv4.Modifier
		want         string
	}{
		{pxeClient, 7, nil, files.UEFI},
		{pxeClient, 9, nil, files.UEFI},
		{pxeClient, iana.EFI_ARM64, nil, files.ARM64},
		{pxeClient, iana.INTEL_X86PC, nil, files.BIOS},
		{pxeClient, 7, []dhcpv4.Modifier{ipxe}, files.Script},
		{httpClient, iana.EFI_X86_64_HTTP, nil, files.HTTP},
		{httpClient, iana.EFI_ARM64_HTTP, nil, files.HTTP},
	} {
		request := discover(t, c.class, c.architecture, c.change...)
		reply, to := configFor(files).answer(request.ToBytes(), 67, client)
		if reply == nil {
			t.Fatalf("no reply for %s", c.want)
		}
		uuid := dhcpv4.OptionClientMachineIdentifier
		if reply.BootFileName != c.want || reply.ClassIdentifier() != c.class || to.String() != "255.255.255.255:68" ||
			reply.MessageType() != dhcpv4.MessageTypeOffer || reply.ServerIPAddr.String() != "192.0.2.2" ||
			!bytes.Equal(reply.Options.Get(uuid), request.Options.Get(uuid)) ||
			reply.Options.Has(dhcpv4.OptionVendorSpecificInformation) != (c.architecture == iana.INTEL_X86PC) {
			t.Errorf("want %s; sent to %s: %s", c.want, to, reply.Summary())
		}
	}
}

func TestOtherClientsGetNoAnswer(t *testing.T) {
	for name, request := range map[string]*dhcpv4.DHCPv4{
		"an unknown machine":        discover(t, pxeClient, 7, dhcpv4.WithHwAddr(theirs)),
		"an operating system":       discover(t, "MSFT 5.0", 7),
		"unsupported firmware":      discover(t, pxeClient, iana.EFI_IA32),
		"a request for the address": discover(t, pxeClient, 7, dhcpv4.WithMessageType(dhcpv4.MessageTypeRequest)),
		"another server":            discover(t, pxeClient, 7, func(d *dhcpv4.DHCPv4) { d.OpCode = dhcpv4.OpcodeBootReply }),
	} {
		if reply, _ := configFor(files).answer(request.ToBytes(), 67, client); reply != nil {
			t.Errorf("%s got %s", name, reply.Summary())
		}
	}
}

func TestRelayedRequestIsAnsweredThroughTheRelay(t *testing.T) {
	circuit := dhcpv4.OptRelayAgentInfo(dhcpv4.OptGeneric(dhcpv4.AgentCircuitIDSubOption, []byte("port 7")))
	request := discover(t, pxeClient, 7, dhcpv4.WithGatewayIP(net.IPv4(198, 51, 100, 1)), dhcpv4.WithOption(circuit))
	reply, to := configFor(files).answer(request.ToBytes(), 67, client)
	if to.String() != "198.51.100.1:67" || !reply.IsBroadcast() || reply.RelayAgentInfo() == nil {
		t.Errorf("sent to %s: %s", to, reply.Summary())
	}
}

func TestLongURLIsNotCutOff(t *testing.T) {
	long := Boot{HTTP: "http://192.0.2.2/" + strings.Repeat("a", 150) + ".efi"}
	reply, _ := configFor(long).answer(discover(t, httpClient, iana.EFI_X86_64_HTTP).ToBytes(), 67, client)
	got, err := dhcpv4.FromBytes(reply.ToBytes())
	must.NoError(t, err)
	if file := cmp.Or(got.BootFileNameOption(), got.BootFileName); file != long.HTTP {
		t.Errorf("the boot file is %q", file)
	}
}

func FuzzProxyGivesNoAddressAndIgnoresStrangers(f *testing.F) {
	f.Add(discover(f, pxeClient, 7).ToBytes(), false)
	f.Add(discover(f, httpClient, 16, dhcpv4.WithMessageType(dhcpv4.MessageTypeRequest)).ToBytes(), true)
	f.Fuzz(func(t *testing.T, packet []byte, second bool) {
		reply, _ := configFor(files).answer(packet, map[bool]int{false: 67, true: bootServerPort}[second], client)
		if reply != nil && (!reply.YourIPAddr.IsUnspecified() || !bytes.Equal(reply.ClientHWAddr, ours) ||
			reply.Options.Has(dhcpv4.OptionIPAddressLeaseTime) || len(reply.ToBytes()) == 0) {
			t.Error(reply.Summary())
		}
	})
}

func BenchmarkAnswerToAFullPacket(b *testing.B) {
	padding := dhcpv4.WithGeneric(dhcpv4.GenericOptionCode(224), make([]byte, 1100))
	packet, config := discover(b, pxeClient, 7, padding).ToBytes(), configFor(files)
	for b.Loop() {
		if reply, _ := config.answer(packet, 67, client); reply == nil {
			b.Fatal("no reply")
		}
	}
}
