package launchtemplate

import (
	"context"

	packersdk "github.com/hashicorp/packer-plugin-sdk/packer"

	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/platform/azure/azurepublish"
	"github.com/strongroom/strongroom/internal/platform/publish"
)

var _ provider = (*AzureConfig)(nil)

func (*AzureConfig) name() string { return "azure" }

// translate translates the block for internal/platform/azure/azurepublish.
func (c *AzureConfig) translate() azurepublish.Config {
	return azurepublish.Config{
		Subscription: c.SubscriptionID, ResourceGroup: c.ResourceGroup, Location: c.Location, Gallery: c.Gallery, Definition: c.ImageDefinition,
		Version: c.GalleryVersion, Size: c.VMSize, Subnet: c.SubnetID, SecurityGroup: c.NetworkSecurityGroupID, Identity: c.IdentityID,
		DiskEncryptionSet: c.DiskEncryptionSetID, DiskSize: int32(min(c.DiskSize, 1<<30)), SecureBoot: c.SecureBoot,
		NoEncryptionAtHost: c.EncryptionAtHost.False(),
	}
}

func (c *AzureConfig) check(template string, tags map[string]string) error {
	return c.translate().Check(template, tags)
}

// open accepts a fixed VHD of strongroom-image.
func (*AzureConfig) open(ctx context.Context, artifact packersdk.Artifact) (publish.Image, error) {
	return openDisk(ctx, artifact, image.FormatVHD)
}

func (c *AzureConfig) publish(ctx context.Context, request publish.Request, dry *publish.Calls) (publish.Result, error) {
	var clients azurepublish.Clients
	var err error
	if dry != nil {
		clients, err = azurepublish.Recording(c.SubscriptionID, c.Location, dry)
	} else {
		clients, err = azurepublish.Connect(c.SubscriptionID, c.Location)
	}
	if err != nil {
		return publish.Result{}, err
	}
	return azurepublish.Publish(ctx, clients, c.translate(), request)
}
