package azure

import (
	"cmp"
	"fmt"
	"net/url"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform/scalinggroup"
)

const resourceName = `[\p{L}\p{N}_.()-]+`

func questions() []scalinggroup.Question {
	group := clusterdir.Question{
		Flag:   "resource-group",
		Usage:  "`NAME` or id of an existing resource group for this cluster alone",
		Prompt: "Existing resource group for this cluster alone",
	}
	return []scalinggroup.Question{
		scalinggroup.Ask(scalinggroup.AccountFlag, "Id of the subscription", readSubscription),
		{Question: group, Read: readGroupName},
		scalinggroup.Ask(scalinggroup.SubnetFlag, "Subnet of the nodes, as its id or as GROUP/NETWORK/SUBNET", readSubnet),
		scalinggroup.Ask(scalinggroup.DNSZoneFlag, "Id of the private DNS zone (none: you create the record)", readZone),
		scalinggroup.AskClients(),
	}
}

// parseID reads the id of a resource, or the link to its page in the portal.
func parseID(value string) map[string]string {
	if unescaped, err := url.PathUnescape(value); err == nil {
		value = unescaped
	}
	return scalinggroup.ParsePath(value, "subscriptions")
}

// inSubscription refuses a resource of another subscription, because the module would look for its name in the cluster's.
func inSubscription(earlier clusterdir.Settings, id map[string]string) error {
	return scalinggroup.SameAs(scalinggroup.AccountFlag, earlier.Answer(scalinggroup.AccountFlag), "subscription", id["subscriptions"])
}

func readSubscription(_ clusterdir.Settings, value string) (string, error) {
	written := cmp.Or(parseID(value)["subscriptions"], value)
	id := scalinggroup.Find(strings.ToLower(written), `\{?([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})\}?`)
	if id == "" {
		return "", hints.With(fmt.Errorf("%q is not the id of a subscription, which has 32 hexadecimal digits in five groups", written),
			`"az account show --query id" prints it`)
	}
	return id, nil
}

func readGroupName(earlier clusterdir.Settings, value string) (string, error) {
	id := parseID(value)
	name := cmp.Or(id["resourcegroups"], value)
	if !scalinggroup.Is(resourceName, name) {
		return "", hints.With(fmt.Errorf("%q is neither the name nor the id of a resource group", value), `"az group list" lists them`)
	}
	return name, inSubscription(earlier, id)
}

// readSubnet returns GROUP/NETWORK/SUBNET.
func readSubnet(earlier clusterdir.Settings, value string) (string, error) {
	const hint = `write GROUP/NETWORK/SUBNET, or an id that "az network vnet subnet list" prints`
	id := parseID(value)
	subnet := value
	if len(id) > 0 {
		subnet = id["resourcegroups"] + "/" + id["virtualnetworks"] + "/" + id["subnets"]
	}
	name := scalinggroup.Find(subnet, resourceName+"/"+resourceName+"/("+resourceName+")")
	switch {
	case name == "" && id["virtualnetworks"] != "":
		return "", hints.With(fmt.Errorf("%s is a virtual network, and not one of its subnets", id["virtualnetworks"]), hint)
	case name == "":
		return "", hints.With(fmt.Errorf("%q does not name a subnet with its virtual network and its resource group", value), hint)
	case scalinggroup.Is(`(?i)(Gateway|AzureBastion|AzureFirewall|AzureFirewallManagement|RouteServer)Subnet`, name):
		return "", hints.With(fmt.Errorf("the subnet %s is reserved for a service of Azure", name), "create a subnet for the nodes")
	}
	return subnet, inSubscription(earlier, id)
}

func readZone(earlier clusterdir.Settings, value string) (string, error) {
	const byHand = "name no zone, and create the record yourself"
	id := parseID(value)
	zone := strings.ToLower(id["privatednszones"])
	switch {
	case id["dnszones"] != "":
		return "", hints.With(fmt.Errorf("%s is a public DNS zone, and the module creates records only in private ones", id["dnszones"]), byHand)
	case zone == "" || id["resourcegroups"] == "":
		return "", hints.With(fmt.Errorf("%q is not the id of a private DNS zone, which also names its resource group", value),
			`"az network private-dns zone list --query [].id" lists them`)
	case earlier.Hostname != "" && !names.InDomains(earlier.Hostname, []string{zone}):
		return "", fmt.Errorf("the name %s does not lie in the zone %s", earlier.Hostname, zone)
	case inSubscription(earlier, id) != nil:
		return "", hints.With(fmt.Errorf("%s is in another subscription, and the module creates records only in the cluster's", zone), byHand)
	}
	group := "/subscriptions/" + strings.ToLower(id["subscriptions"]) + "/resourceGroups/" + id["resourcegroups"]
	return group + "/providers/Microsoft.Network/privateDnsZones/" + zone, nil
}

func checkCluster(name string) error {
	if strings.Contains(name, "--") {
		return fmt.Errorf("%q must not contain two dashes in a row, because Azure refuses such a key vault", name)
	}
	checkForm := scalinggroup.Matches(`[a-z][a-z0-9-]{1,18}`, "begin with a letter and have 2 to 19 characters")
	return checkForm(name)
}
