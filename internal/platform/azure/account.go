package azure

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"

	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/platform/azure/azurepublish"
	"github.com/strongroom/strongroom/internal/platform/publish"
	"github.com/strongroom/strongroom/internal/platform/scalinggroup"
)

// The versions of the APIs.
const (
	authorizationVersion = "?api-version=2022-04-01"
	computeVersion       = "?api-version=2024-11-01"
	galleryVersion       = "?api-version=2024-03-03"
	interfacesVersion    = "?api-version=2018-10-01"
	keyVaultVersion      = "?api-version=2026-02-01"
	networkVersion       = "?api-version=2024-05-01"
	resourcesVersion     = "?api-version=2021-04-01"
	storageVersion       = "?api-version=2023-05-01"
)

// client names its subscription in each request, so no login can lead it to another one.
type client struct {
	subscription, group, scaleSet, subnetID string
	// store is the name of the storage account, the key vault and the gallery.
	store, container string
	zones            int
	// tags are those of the module, because a policy that requires them applies to the store and the images too.
	tags map[string]string

	location   string
	credential azcore.TokenCredential
	tokens     sync.Map // by audience
	transport  http.RoundTripper
}

func open(root *scalinggroup.Root) scalinggroup.Account {
	c := &client{
		subscription: root.ForCheck("azurerm.subscription_id"), group: root.Text("resource_group"), scaleSet: root.Text("name"),
		store: root.Text(storeArgument), container: root.Text("backend.container_name"),
		zones: 3, tags: root.Map("tags"), transport: publish.Retrying(time.Second),
	}
	c.subnetID = fmt.Sprintf("/subscriptions/%s/resourceGroups/%s/providers/Microsoft.Network/virtualNetworks/%s/subnets/%s",
		c.subscription, root.Text("subnet.resource_group_name"), root.Text("subnet.virtual_network_name"), root.Text("subnet.name"))
	if root.Has("zones") {
		c.zones = len(root.List("zones"))
	}
	return c
}

func (c *client) Zones() int { return c.zones }

func (c *client) groupID() string {
	return "/subscriptions/" + c.subscription + "/resourceGroups/" + c.group
}

func (c *client) id(kind, name string) string {
	return c.groupID() + "/providers/Microsoft." + kind + "/" + name
}

func (c *client) get(ctx context.Context, resource string, output any) error {
	return scalinggroup.Call(ctx, c, http.MethodGet, management+resource, nil, output)
}

func (c *client) put(ctx context.Context, resource string, input any) error {
	return scalinggroup.Call(ctx, c, http.MethodPut, management+resource, input, nil)
}

func (c *client) Networks(ctx context.Context) ([]string, error) {
	var subnet struct {
		Properties struct {
			AddressPrefix   string
			AddressPrefixes []string
		}
	}
	err := c.get(ctx, c.subnetID+networkVersion, &subnet)
	if subnet.Properties.AddressPrefix != "" {
		return []string{subnet.Properties.AddressPrefix}, err
	}
	return subnet.Properties.AddressPrefixes, err
}

func (c *client) Publish(ctx context.Context, request publish.Request, _ scalinggroup.BootKeys) (string, error) {
	clients, err := azurepublish.Connect(c.subscription, c.location)
	if err != nil {
		return "", err
	}
	// Two copies of a directory can give one serial number to different disks.
	disk, err := strconv.ParseUint(request.Image.Digest[:7], 16, 32)
	if err != nil {
		return "", err
	}
	request.Tags = c.tags
	result, err := azurepublish.Publish(ctx, clients, azurepublish.Config{
		Subscription: c.subscription, ResourceGroup: c.group, Location: c.location, Gallery: c.store,
		Definition: request.Image.Name, Version: fmt.Sprintf("%d.0.%d", bake.Serial(request.Image.Version), disk),
	}, request)
	return result.Image, err
}

func (c *client) ImageIsGone(ctx context.Context, id string) bool {
	return scalinggroup.HasStatus(c.get(ctx, id+galleryVersion, nil), http.StatusNotFound)
}
