package machines

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
)

// The flags of init that describe the network. A platform that knows an answer may set it itself.
const (
	AddressFlag   = "node-address"
	GatewayFlag   = "gateway"
	DNSFlag       = "dns"
	NTPFlag       = "ntp"
	ClientsFlag   = "clients"
	OperatorsFlag = "operators"
)

// Questions returns the questions whose answers [Draft] uses.
func Questions() []clusterdir.Question {
	return append([]clusterdir.Question{
		{Flag: AddressFlag, Repeated: true, Clean: cleanPrefix, Check: checkNodeAddress, Fits: fitsOtherNodes,
			Usage:  "`ADDRESS` of a node with its prefix length; further nodes get the following addresses",
			Prompt: "Address of the first node, such as 10.1.0.11/24"},
		{Flag: GatewayFlag, Optional: true, Repeated: true, Clean: cleanGateway, Check: checkAddress, Fits: fitsNetworks,
			Enough: servesAllNetworks,
			Usage:  "`ADDRESS` of the default gateway in each network of the nodes; without any, your DHCP server must give the nodes their addresses",
			Prompt: "Default gateway (none: your DHCP server gives the nodes these addresses)"},
		{Flag: DNSFlag, Optional: true, Repeated: true, Clean: CleanHost, Check: checkResolver,
			Usage:  "`ADDRESS` of a DNS server",
			Prompt: "DNS servers (none: those of DHCP)"},
		{Flag: NTPFlag, Optional: true, Repeated: true, Clean: CleanHost, Check: CheckHost,
			Usage:  "`HOST` of a time server",
			Prompt: "Time servers (none: public ones)"},
		{Flag: ClientsFlag, Repeated: true, Clean: cleanPrefix, Check: checkNetwork, Default: nodeNetworks,
			Usage:  "`NETWORK` from which clients may use the cluster",
			Prompt: "Networks of the clients"},
		{Flag: OperatorsFlag, Repeated: true, Clean: cleanPrefix, Check: checkNetwork, Default: operatorNetworks,
			Usage:  "`NETWORK` of the computers of the administrators and the key holders",
			Prompt: "Networks of the administrators and the key holders"},
	}, BucketQuestions()...)
}

// LacksDNS reports whether the answers leave the nodes without a DNS server.
func LacksDNS(s clusterdir.Settings) bool {
	return s.Answer(GatewayFlag) != "" && len(s.Answers[DNSFlag]) == 0
}

func checkNodeAddress(value string) error {
	address, length, hasLength := strings.Cut(value, "/")
	if err := checkReachable(address); err != nil {
		return err
	}
	prefix, err := netip.ParsePrefix(value)
	switch {
	case !hasLength:
		return hints.With(fmt.Errorf("%s has no prefix length", address), "add that of its network, as in "+address+"/24")
	case err != nil || prefix.Bits() == 0:
		return hints.With(fmt.Errorf("%q is neither a prefix length nor a netmask for %s", length, address), "write it as 10.1.0.11/24")
	case prefix.IsSingleIP():
		return hints.With(fmt.Errorf("the network %s has no room for a gateway or another node", prefix),
			"write the prefix length of the machine's network, as in 10.1.0.11/24")
	case !isHostIn(prefix, prefix.Addr()):
		return notAHost(prefix, prefix.Addr())
	}
	return nil
}

func checkAddress(value string) error {
	_, err := inventory.ParseIP(value)
	return err
}

func checkReachable(value string) error {
	address, err := inventory.ParseIP(value)
	if err == nil && !address.IsGlobalUnicast() {
		return hints.With(fmt.Errorf("other machines cannot reach %s", address),
			"choose an address that is not loopback, link-local or multicast")
	}
	return err
}

// checkResolver also accepts the link-local IPv4 addresses at which some hypervisors answer.
func checkResolver(value string) error {
	if address, err := netip.ParseAddr(value); err == nil && address.Is4() && address.IsLinkLocalUnicast() {
		return nil
	}
	return checkReachable(value)
}

// CheckHost accepts a DNS name or an IP address.
func CheckHost(value string) error {
	_, err := inventory.ParseHost(value)
	return err
}

func checkNetwork(value string) error {
	prefix, err := netip.ParsePrefix(value)
	switch {
	case checkAddress(value) == nil:
		return nil
	case err != nil:
		return hints.With(fmt.Errorf("%q is neither a network nor an address", value), "write it as 10.1.0.0/24")
	case prefix.Bits() == 0:
		return errors.New("the firewall does not admit all addresses, so name your networks")
	case prefix != prefix.Masked():
		return hints.With(fmt.Errorf("%q is not the beginning of a network", value),
			fmt.Sprintf("write %s for the network, or %s for one machine", prefix.Masked(), prefix.Addr()))
	}
	return nil
}
