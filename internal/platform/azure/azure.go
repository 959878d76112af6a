// Package azure is the platform for Microsoft Azure.
package azure

import (
	_ "embed"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform/azure/azurecheck"
	"github.com/strongroom/strongroom/internal/platform/preflight/account"
	"github.com/strongroom/strongroom/internal/platform/scalinggroup"
)

//go:embed main.tf.tmpl
var template string

const groupFlag = "resource-group"

const discovery = `azure_sd_configs:
  - subscription_id: %q
    resource_group: %q
    authentication_method: ManagedIdentity
    port: 9810
`

// Platform returns the platform. Its image is not signed for Secure Boot, because the publisher cannot enrol keys.
func Platform() scalinggroup.Cloud {
	const name = `[\w.()-]+`
	return scalinggroup.Cloud{
		Check: azurecheck.Cloud(),
		Permissions: slices.Concat(
			account.Prefixed("Microsoft.Compute/", "galleries/read galleries/write virtualMachineScaleSets/delete/action"),
			account.Prefixed("Microsoft.Compute/virtualMachineScaleSets/", "virtualMachines/read networkInterfaces/read"),
			[]string{"Microsoft.KeyVault/vaults/secrets/write"},
		),
		Program: "az",
		Precious: []string{
			"azapi_resource", "azurerm_key_vault", "azurerm_key_vault_key", "azurerm_storage_account",
			"azurerm_storage_container", "azurerm_user_assigned_identity",
		},
		OwnQuestions: []clusterdir.Question{
			scalinggroup.Ask(scalinggroup.AccountFlag, "Id of the subscription", `[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`,
				"00000000-0000-0000-0000-000000000000"),
			{
				Flag: groupFlag, Check: scalinggroup.Matches(name, "be a name, and not an id"),
				Usage:  "`NAME` of an existing resource group for this cluster alone",
				Prompt: "Existing resource group for this cluster alone",
			},
			scalinggroup.Ask(scalinggroup.SubnetFlag, "Subnet of the nodes, as GROUP/NETWORK/SUBNET", name+"/"+name+"/"+name, "GROUP/NETWORK/SUBNET"),
			scalinggroup.Ask(scalinggroup.DNSZoneFlag, "Id of the private DNS zone (none: you create the record)",
				`(?i)/subscriptions/\S+/privateDnsZones/[^/]+`, "/subscriptions/.../privateDnsZones/example.net"),
			scalinggroup.AskClients(),
		},
		Template:     template,
		CheckCluster: scalinggroup.Matches(`[a-z][a-z0-9-]{1,18}`, "begin with a letter and have 2 to 19 characters"),
		CheckHolder:  scalinggroup.Matches(`[A-Za-z0-9-]+`, "consist of letters, digits and dashes"),
		CheckAnswers: checkZone,
		Discovery: func(root *scalinggroup.Root) string {
			return fmt.Sprintf(discovery, root.Text("azurerm.subscription_id"), root.Text("resource_group"))
		},
		Image: clusterdir.ImageDraft{
			Formats:    []string{"vhd"},
			Parameters: map[string]string{"ntp_source": "refclock PHC /dev/ptp_hyperv poll 3 dpoll -2 offset 0 stratum 2"},
		},
		Account: open,
	}
}

func checkZone(s clusterdir.Settings) error {
	id := s.Answer(scalinggroup.DNSZoneFlag)
	zone := path.Base(id)
	if id != "" && !strings.HasSuffix("."+strings.ToLower(s.Hostname), "."+zone) {
		return fmt.Errorf("--%s: the name %s does not lie in the zone %s", scalinggroup.DNSZoneFlag, s.Hostname, zone)
	}
	return nil
}
