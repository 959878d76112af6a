package azure

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/google/uuid"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/platform/scalinggroup"
)

const (
	blobDomain = ".blob.core.windows.net"
	// blobRole is Storage Blob Data Contributor, which not even an owner has by default.
	blobRole = "/providers/Microsoft.Authorization/roleDefinitions/ba92f5b4-2d11-453d-a403-e96b0029c9fe"
)

// settling is for new resources and roles.
var settling = wait.Every(5 * time.Second).For(15 * time.Minute)

type object = map[string]any

func (c *client) storageID() string { return c.id("Storage/storageAccounts", c.store) }

func (c *client) containerID() string {
	return c.storageID() + "/blobServices/default/containers/" + c.container
}

func (c *client) keyVaultID() string { return c.id("KeyVault/vaults", c.store) }

func (c *client) notesURL() string {
	return "https://" + c.store + blobDomain + "/" + c.container + "/" + scalinggroup.RecordObject
}

// CreateStore grants the role first, so that a store never exists that the next run could not read. The role covers the
// resource group, and with it the backups.
func (c *client) CreateStore(ctx context.Context) error {
	who, err := c.caller(ctx)
	if err != nil {
		return err
	}
	grant := object{"properties": object{"principalId": who.Principal, "roleDefinitionId": "/subscriptions/" + c.subscription + blobRole}}
	err = c.put(ctx, c.id("Authorization/roleAssignments", uuid.NewString())+authorizationVersion, grant)
	if err := scalinggroup.Unless(http.StatusConflict, err); err != nil {
		return err
	}
	redundancy := "Standard_ZRS"
	if c.zones == 0 {
		redundancy = "Standard_LRS"
	}
	for _, r := range []struct {
		resource string
		body     object
	}{
		{c.id("Compute/galleries", c.store) + galleryVersion, object{"location": c.location, "tags": c.tags}},
		{c.keyVaultID() + keyVaultVersion, object{"location": c.location, "tags": c.tags, "properties": object{
			"tenantId": who.Tenant, "sku": object{"family": "A", "name": "standard"}, "enableRbacAuthorization": true,
			"enablePurgeProtection": true, "accessPolicies": []object{},
		}}},
		{c.storageID() + storageVersion, object{"location": c.location, "tags": c.tags, "kind": "StorageV2", "sku": object{"name": redundancy},
			"properties": object{"allowBlobPublicAccess": false, "allowSharedKeyAccess": false, "minimumTlsVersion": "TLS1_2"}}},
		{c.storageID() + "/blobServices/default" + storageVersion, object{"properties": object{"isVersioningEnabled": true}}},
		{c.containerID() + storageVersion, object{}},
	} {
		if err := c.create(ctx, r.resource, r.body); err != nil {
			return err
		}
	}
	return settling.Retry(ctx, func() error {
		_, err := c.ReadNotes(ctx)
		return err
	})
}

// create waits until the resource is ready. Those that are ready at once report no state.
func (c *client) create(ctx context.Context, resource string, body object) error {
	if err := c.put(ctx, resource, body); err != nil {
		return err
	}
	var found struct {
		Properties struct{ ProvisioningState string }
	}
	var err error
	for range settling.Attempts(ctx) {
		err = c.get(ctx, resource, &found)
		if scalinggroup.HasStatus(err, http.StatusNotFound) {
			continue
		}
		state := found.Properties.ProvisioningState
		if err != nil || state == "" || state == "Succeeded" {
			return err
		}
		err = fmt.Errorf("%s is in the state %s", resource, state)
		if state == "Failed" {
			break
		}
	}
	return err
}

// ReadNotes asks Resource Manager first, because the name of a missing storage account does not resolve.
func (c *client) ReadNotes(ctx context.Context) ([]byte, error) {
	if err := c.get(ctx, c.containerID()+storageVersion, nil); err != nil {
		return nil, scalinggroup.Unless(http.StatusNotFound, err)
	}
	var content json.RawMessage
	err := scalinggroup.Call(ctx, c, http.MethodGet, c.notesURL(), nil, &content)
	if scalinggroup.HasStatus(err, http.StatusForbidden) {
		return nil, hints.With(err, "you need the role Storage Blob Data Contributor on the resource group "+c.group+
			"; a new role can take ten minutes to arrive")
	}
	return content, scalinggroup.Unless(http.StatusNotFound, err)
}

func (c *client) WriteNotes(ctx context.Context, content []byte) error {
	return scalinggroup.Call(ctx, c, http.MethodPut, c.notesURL(), json.RawMessage(content), nil)
}

// WriteSecret goes through Resource Manager, so the caller needs no role that could read the key back.
func (c *client) WriteSecret(ctx context.Context, content []byte) (string, error) {
	const secret = "/secrets/tls"
	err := c.put(ctx, c.keyVaultID()+secret+keyVaultVersion, object{"properties": object{"value": string(content)}})
	return "https://" + c.store + ".vault.azure.net" + secret, err
}
