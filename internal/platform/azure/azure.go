// Package azure is the platform for Microsoft Azure.
package azure

import (
	_ "embed"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform/azure/azurecheck"
	"github.com/strongroom/strongroom/internal/platform/preflight/account"
	"github.com/strongroom/strongroom/internal/platform/scalinggroup"
)

//go:embed main.tf.tmpl
var template string

//go:embed sample.tfvars
var sample string

const storeArgument = "backend.storage_account_name"

const discovery = `azure_sd_configs:
  - subscription_id: %q
    resource_group: %q
    authentication_method: ManagedIdentity
    port: 9810
`

// Platform returns the platform. Its image is not signed for Secure Boot, because the publisher cannot enrol keys.
func Platform() scalinggroup.Cloud {
	return scalinggroup.Cloud{
		Check: azurecheck.Cloud(),
		Permissions: slices.Concat(
			account.Prefixed("Microsoft.Compute/", "galleries/read galleries/write virtualMachineScaleSets/delete/action"),
			account.Prefixed("Microsoft.Compute/virtualMachineScaleSets/", "virtualMachines/read networkInterfaces/read"),
			account.Prefixed("Microsoft.Compute/virtualMachineScaleSets/virtualMachines/", "instanceView/read start/action"),
			[]string{"Microsoft.KeyVault/vaults/secrets/write"},
		),
		StoreArgument: storeArgument,
		Program:       "az",
		Precious: []string{
			"azapi_resource", "azurerm_key_vault", "azurerm_key_vault_key", "azurerm_storage_account",
			"azurerm_storage_container", "azurerm_user_assigned_identity",
		},
		Kept: map[string]string{
			"azurerm_key_vault.cluster":                "The key vault of the seal's key and the first key shares",
			"azurerm_key_vault_key.seal":               "The seal's key",
			"azurerm_storage_account.backup":           "The storage account of the backups",
			"azurerm_storage_container.backup":         "",
			"azurerm_storage_management_policy.backup": "",
			"terraform_data.backup_guard":              "",
		},
		AfterDeletion: "Azure retains the module's key vault with its name, the key and the first key shares for 90 days. " +
			"A new cluster of this name in this resource group recovers it, and then needs it emptied: see imagebuild help empty-sinks.",
		OwnQuestions: questions(),
		Template:     template,
		Sample:       sample,
		CheckCluster: checkCluster,
		CheckHolder:  scalinggroup.Matches(`[A-Za-z0-9-]+`, "consist of letters, digits and dashes"),
		Discovery: func(root *scalinggroup.Root) string {
			return fmt.Sprintf(discovery, root.Text("azurerm.subscription_id"), root.Text("resource_group"))
		},
		Image: clusterdir.ImageDraft{
			Formats: []string{"vhd"},
			Parameters: map[string]string{
				"ntp_source":   "refclock PHC /dev/ptp_hyperv poll 3 dpoll -2 offset 0 stratum 2",
				"nvme_timeout": "240",
			},
		},
		Account: open,
	}
}
