package azurecheck

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/platform/preflight/account"
)

var publishPermissions = slices.Concat(
	account.Prefixed("Microsoft.Compute/galleries/images/", "read write delete versions/read versions/write versions/delete"),
	account.Prefixed("Microsoft.Compute/disks/", "read write delete beginGetAccess/action endGetAccess/action"),
)

var modulePermissions = account.Permissions{
	"data.azapi_resource_list":    {"Microsoft.Compute/virtualMachineScaleSets/read"},
	"data.azurerm_client_config":  nil,
	"data.azurerm_resource_group": {"Microsoft.Resources/subscriptions/resourceGroups/read"},
	"data.azurerm_resources":      {"Microsoft.KeyVault/vaults/read"},
	"data.azurerm_subnet":         {"Microsoft.Network/virtualNetworks/subnets/read"},

	"azapi_resource": {
		"Microsoft.Compute/virtualMachineScaleSets/read", "Microsoft.Compute/virtualMachineScaleSets/write",
		"Microsoft.ManagedIdentity/userAssignedIdentities/assign/action", "Microsoft.Network/networkSecurityGroups/join/action",
		"Microsoft.Network/loadBalancers/backendAddressPools/join/action", "Microsoft.Network/virtualNetworks/subnets/join/action",
	},
	"azurerm_key_vault":               account.Prefixed("Microsoft.KeyVault/vaults/", "read write"),
	"azurerm_key_vault_key":           {"Microsoft.KeyVault/vaults/read"}, // the module assigns the role for keys to the login
	"azurerm_lb":                      account.Prefixed("Microsoft.Network/loadBalancers/", "read write"),
	"azurerm_lb_backend_address_pool": account.Prefixed("Microsoft.Network/loadBalancers/backendAddressPools/", "read write"),
	"azurerm_lb_probe":                {"Microsoft.Network/loadBalancers/write"},
	"azurerm_lb_rule":                 {"Microsoft.Network/loadBalancers/write"},
	"azurerm_network_security_group":  account.Prefixed("Microsoft.Network/networkSecurityGroups/", "read write"),
	"azurerm_private_dns_a_record":    account.Prefixed("Microsoft.Network/privateDnsZones/A/", "read write"),
	"azurerm_role_assignment":         account.Prefixed("Microsoft.Authorization/roleAssignments/", "read write"),
	"azurerm_role_definition":         account.Prefixed("Microsoft.Authorization/roleDefinitions/", "read write"),
	"azurerm_storage_account": account.Prefixed("Microsoft.Storage/storageAccounts/", `read write listKeys/action
		blobServices/read blobServices/write fileServices/read`),
	"azurerm_storage_container":         account.Prefixed("Microsoft.Storage/storageAccounts/blobServices/containers/", "read write"),
	"azurerm_storage_management_policy": account.Prefixed("Microsoft.Storage/storageAccounts/managementPolicies/", "read write"),
	"azurerm_user_assigned_identity":    account.Prefixed("Microsoft.ManagedIdentity/userAssignedIdentities/", "read write"),
}

// role is one role of the login. Its NotActions take nothing away from another role.
type role struct {
	Actions, NotActions []string
	Condition           string
}

func (r role) allows(action string) bool {
	// An asterisk also matches slashes, which it does not in a path.
	flat := func(s string) string { return strings.ReplaceAll(strings.ToLower(s), "/", " ") }
	matches := func(pattern string) bool {
		matched, _ := path.Match(flat(pattern), flat(action))
		return matched
	}
	return slices.ContainsFunc(r.Actions, matches) && !slices.ContainsFunc(r.NotActions, matches)
}

func (c *checker) checkGranted(ctx context.Context, check, scope string, wanted []string) {
	roles, err := list[role](ctx, c, c.address(scope+"/providers/Microsoft.Authorization/permissions", authorizationVersion))
	if err != nil {
		c.s.ReadError(check, err, "Microsoft.Authorization/permissions/read on "+scope)
		return
	}
	var granted, unconditional []string
	for _, action := range wanted {
		for _, r := range roles {
			if !r.allows(action) {
				continue
			}
			granted = append(granted, action)
			if !strings.Contains(strings.ToLower(r.Condition), strings.ToLower(action)) {
				unconditional = append(unconditional, action)
			}
		}
	}
	c.s.Granted(check, strings.TrimPrefix(scope, c.subscription()+"/"), wanted, granted)
	if conditional := slices.Compact(account.Missing(granted, unconditional)); len(conditional) > 0 {
		c.s.Unknown(check, fmt.Errorf("a condition limits %s", strings.Join(conditional, ", ")),
			"confirm that the condition admits the roles that the module assigns")
	}
}

func (c *checker) checkModulePermissions(ctx context.Context) {
	byScope := map[string][]string{}
	for _, action := range modulePermissions.With(c.s.Further).Except() {
		if scope := c.scopeOf(action); scope != "" {
			byScope[scope] = append(byScope[scope], action)
		}
	}
	if c.ExistingKey.ID != "" {
		byScope[c.ExistingKey.ID] = modulePermissions["azurerm_role_assignment"]
	}
	for _, scope := range slices.Sorted(maps.Keys(byScope)) {
		c.checkGranted(ctx, "permissions for the module", scope, byScope[scope])
	}
}

// scopeOf returns the resource on which the module uses an action, or "" if no variable names that resource.
func (c *checker) scopeOf(action string) string {
	switch {
	case strings.Contains(action, "/privateDnsZones/"):
		return c.DNSRecord.ZoneID
	case strings.Contains(action, "/subnets/"):
		return c.subnetID()
	}
	return c.group()
}

func (c *checker) checkPublishing(ctx context.Context) {
	group := c.group()
	// The gallery is often in another resource group than the cluster.
	if imageGroup, _, found := strings.Cut(c.ImageID, "/providers/"); found {
		group = imageGroup
	}
	c.checkGranted(ctx, "permissions to publish", group, publishPermissions)
	if c.Gallery == "" {
		return
	}
	var gallery struct{ Location string }
	err := c.get(ctx, group+"/providers/Microsoft.Compute/galleries/"+c.Gallery, galleryVersion, &gallery)
	if c.s.Lookup("gallery", err, "gallery, or create the gallery", "Microsoft.Compute/galleries/read") {
		c.s.Pass("gallery", "%s is in %s", c.Gallery, gallery.Location)
	}
}
