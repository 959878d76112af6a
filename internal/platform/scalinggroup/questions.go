package scalinggroup

import (
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/machines"
)

// The flags of init that several clouds have. The templates name them too.
const (
	AccountFlag = "account"
	RegionFlag  = "region"
	SubnetFlag  = "subnet"
	DNSZoneFlag = "dns-zone"
	networkFlag = "network"
)

var usages = map[string]string{
	AccountFlag: "`ID` of the AWS account, the Google Cloud project or the Azure subscription",
	RegionFlag:  "`REGION` of the cloud",
	SubnetFlag:  "`SUBNET` of the nodes: an id for each zone on AWS, a name on Google Cloud, and GROUP/NETWORK/SUBNET on Azure",
	DNSZoneFlag: "`ZONE` of the cloud's DNS in which to create the cluster's name: its name on Google Cloud, and otherwise its id",
}

// Ask returns the question for one of the shared flags.
func Ask(flag, prompt, pattern, example string) clusterdir.Question {
	return clusterdir.Question{
		Flag: flag, Usage: usages[flag], Prompt: prompt, Optional: flag == DNSZoneFlag,
		Check: Matches(pattern, "look like "+example),
	}
}

// Matches returns a check whose error says what a value must do.
func Matches(pattern, must string) func(string) error {
	return func(value string) error {
		if !regexp.MustCompile(`^(?:` + pattern + `)$`).MatchString(value) {
			return fmt.Errorf("%q must %s", value, must)
		}
		return nil
	}
}

// AskClients is for the clouds whose module can limit the clients.
func AskClients() clusterdir.Question { return askNetworks(machines.ClientsFlag) }

// askNetworks returns a question of the other platforms, without the proposal that they derive from fixed addresses.
func askNetworks(flag string) clusterdir.Question {
	all := machines.Questions()
	q := all[slices.IndexFunc(all, func(q clusterdir.Question) bool { return q.Flag == flag })]
	q.Default = nil
	check := q.Check
	q.Check = func(value string) error {
		if strings.Contains(value, ":") {
			return fmt.Errorf("%q must be an IPv4 network, because the nodes are reached at IPv4 addresses", value)
		}
		return check(value)
	}
	return q
}

// Questions implements [clusterdir.Platform].
func (c Cloud) Questions() []clusterdir.Question {
	network := clusterdir.Question{
		Flag: networkFlag, Repeated: true, Check: checkNetwork,
		Usage:  "`NETWORK` that contains the nodes' subnets; their certificates can name only its addresses",
		Prompt: "Network that contains the nodes' subnets, such as 10.1.0.0/16",
	}
	return append(slices.Clone(c.OwnQuestions), network, askNetworks(machines.OperatorsFlag))
}

func checkNetwork(value string) error {
	prefix, err := netip.ParsePrefix(value)
	if err != nil || !prefix.Addr().Is4() || prefix != prefix.Masked() || prefix.Bits() == 0 {
		return fmt.Errorf("%q must be an IPv4 network, such as 10.1.0.0/16", value)
	}
	return nil
}
