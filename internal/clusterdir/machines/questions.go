package machines

import (
	"errors"
	"fmt"
	"net/netip"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/clusterdir"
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
		{Flag: AddressFlag, Repeated: true, Check: checkNodeAddress,
			Usage:  "`ADDRESS` of a node with its prefix length; further nodes get the following addresses",
			Prompt: "Address of the first node, such as 10.1.0.11/24"},
		{Flag: GatewayFlag, Optional: true, Check: checkAddress,
			Usage:  "`ADDRESS` of the default gateway; without it, your DHCP server must give the nodes their addresses",
			Prompt: "Default gateway (none: your DHCP server gives the nodes these addresses)"},
		{Flag: DNSFlag, Optional: true, Repeated: true, Check: checkAddress,
			Usage:  "`ADDRESS` of a DNS server",
			Prompt: "DNS servers (none: those of DHCP)"},
		{Flag: NTPFlag, Optional: true, Repeated: true, Check: CheckHost,
			Usage:  "`HOST` of a time server",
			Prompt: "Time servers (none: public ones)"},
		{Flag: ClientsFlag, Repeated: true, Check: checkNetwork, Default: nodeNetworks,
			Usage:  "`NETWORK` from which clients may use the cluster",
			Prompt: "Networks of the clients"},
		{Flag: OperatorsFlag, Repeated: true, Check: checkNetwork, Default: operatorNetworks,
			Usage:  "`NETWORK` of the computers of the administrators and the key holders",
			Prompt: "Networks of the administrators and the key holders"},
	}, bucketQuestions()...)
}

func checkNodeAddress(value string) error {
	prefix, err := netip.ParsePrefix(value)
	switch {
	case err != nil || prefix.IsSingleIP():
		return hints.With(fmt.Errorf("%q is not the address of a machine with the prefix length of its network", value),
			"write it as 10.1.0.11/24")
	case !prefix.Addr().IsGlobalUnicast():
		return hints.With(fmt.Errorf("other machines cannot reach %s", prefix.Addr()),
			"choose an address that is not loopback, link-local or multicast")
	case !isHostIn(prefix, prefix.Addr()):
		return fmt.Errorf("%s is the first or the last address of %s, which no machine can have", prefix.Addr(), prefix.Masked())
	}
	return nil
}

func checkAddress(value string) error {
	if _, err := netip.ParseAddr(value); err != nil {
		return fmt.Errorf("%q is not an IP address", value)
	}
	return nil
}

// CheckHost accepts a DNS name or an IP address.
func CheckHost(value string) error {
	if checkAddress(value) != nil && !names.IsHost(value) {
		return fmt.Errorf("%q is neither a DNS name nor an IP address", value)
	}
	return nil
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
