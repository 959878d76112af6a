package azure

import (
	"context"
	"errors"
	"net/http"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform/scalinggroup"
)

func (c *client) DeleteImage(ctx context.Context, id string) error {
	return scalinggroup.Unless(http.StatusNotFound, scalinggroup.Call(ctx, c, http.MethodDelete, management+id+galleryVersion, nil, nil))
}

// Secrets names none. The shares go with the module's key vault, and the certificate with the store's.
func (c *client) Secrets([]string) []string { return nil }

func (c *client) DeleteSecret(context.Context, string) error { return errors.ErrUnsupported }

// Store has no command for the gallery, which costs nothing without images.
func (c *client) Store() clusterdir.Task {
	return clusterdir.Task{
		Text:     "The storage account of Terraform's state, the key vault of the certificate for new machines, and the gallery: " + c.store,
		Commands: []string{"az resource delete --ids " + hints.Quote(c.storageID(), c.keyVaultID())},
	}
}
