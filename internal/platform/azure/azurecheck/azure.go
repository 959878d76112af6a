// Package azurecheck checks a subscription of Microsoft Azure.
package azurecheck

import (
	"cmp"
	"context"
	"errors"

	"github.com/strongroom/strongroom/internal/platform/preflight/account"
)

// Cloud returns the check.
func Cloud() account.Cloud {
	return account.Cloud{
		Name: "azure", Title: "an Azure subscription", Example: "--var subscription_id=$ID --var resource_group=images",
		Harmless: harmless, Module: modulePermissions,
		New: func() account.Checker {
			return &checker{
				Cluster: account.DefaultCluster(), VMSize: "Standard_D2s_v5", Zones: []string{"1", "2", "3"}, EncryptionAtHost: true,
				Environment: "public",
			}
		},
	}
}

type checker struct {
	account.Cluster
	SubscriptionID   string            `json:"subscription_id"`
	ResourceGroup    string            `json:"resource_group"`
	ImageID          string            `json:"image_id"`
	VMSize           string            `json:"vm_size"`
	Zones            []string          `json:"zones"`
	EncryptionAtHost bool              `json:"encryption_at_host"`
	SecureBoot       bool              `json:"secure_boot"`
	Tags             map[string]string `json:"tags"`
	Subnet           struct {
		Name    string `json:"name"`
		Network string `json:"virtual_network_name"`
		Group   string `json:"resource_group_name"`
	} `json:"subnet"`
	ExistingKey struct {
		ID string `json:"id"`
	} `json:"existing_key"`
	DNSRecord struct {
		ZoneID string `json:"zone_id"`
	} `json:"dns_record"`
	// Gallery is the attribute of the post-processor.
	Gallery     string `json:"gallery"`
	Environment string `json:"azure_environment"`

	s        *account.Session
	location string
}

func (c *checker) Validate(scope account.Scope) error {
	const name = `[\p{L}\p{N}_.()-]+`
	const id, group = `(?i)/subscriptions(/` + name + `)+`, "/subscriptions/S/resourceGroups/G/providers/"
	errs := []error{
		c.Cluster.Validate(scope),
		account.Required("subscription_id", c.SubscriptionID, `[0-9a-fA-F-]{36}`, "00000000-0000-0000-0000-000000000000"),
		account.Required("resource_group", c.ResourceGroup, name, "vault-prod"),
		account.Required("azure_environment", c.Environment, "public|usgovernment|china", "usgovernment"),
		account.Optional("gallery", c.Gallery, name, "images"),
		account.Optional("image_id", c.ImageID, id, group+"Microsoft.Compute/galleries/N/images/I/versions/1.0.0"),
		account.Optional("existing_key.id", c.ExistingKey.ID, id, group+"Microsoft.KeyVault/vaults/V/keys/K"),
		account.Optional("dns_record.zone_id", c.DNSRecord.ZoneID, id, group+"Microsoft.Network/privateDnsZones/Z"),
	}
	if cmp.Or(c.Subnet.Name, c.Subnet.Network, c.Subnet.Group) != "" {
		errs = append(errs,
			account.Required("subnet.name", c.Subnet.Name, name, "vault"),
			account.Required("subnet.virtual_network_name", c.Subnet.Network, name, "prod"),
			account.Required("subnet.resource_group_name", c.Subnet.Group, name, "network"))
	}
	return errors.Join(errs...)
}

func (c *checker) subscription() string { return "/subscriptions/" + c.SubscriptionID }

func (c *checker) group() string { return c.subscription() + "/resourceGroups/" + c.ResourceGroup }

func (c *checker) Check(ctx context.Context, s *account.Session) {
	c.s = s
	s.Subject = "Azure, resource group " + c.ResourceGroup
	who, err := account.Summary(s, "login", func() (string, error) { return c.login(ctx) })
	if err != nil {
		s.FailsInTime(ctx, "login", err, `run "az login", or set AZURE_TENANT_ID, AZURE_CLIENT_ID and a credential`)
		return
	}
	s.Pass("login", "%s", who)
	s.Reach(ctx, c.endpoint()+"/")
	var group struct{ Location string }
	err = c.get(ctx, c.group(), resourcesVersion, &group)
	if !s.Lookup("resource group", err, "subscription_id or resource_group, or create the group", "a role on the resource group") {
		return
	}
	c.location = group.Location
	s.Pass("resource group", "it is in %s", c.location)
	c.checkProviders(ctx)
	if s.Publish {
		c.checkPublishing(ctx)
	}
	if !s.Cluster {
		return
	}
	c.checkModulePermissions(ctx)
	c.checkEncryption(ctx)
	c.checkPolicies(ctx)
	size := c.checkSize(ctx)
	c.checkImage(ctx, size)
	running := c.runningNodes(ctx)
	c.checkNetwork(ctx, running)
	c.checkZone(ctx)
	c.checkQuotas(ctx, size, running)
}
