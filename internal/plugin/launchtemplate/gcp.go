package launchtemplate

import (
	"context"

	packersdk "github.com/hashicorp/packer-plugin-sdk/packer"

	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/platform/gcp/gcppublish"
	"github.com/strongroom/strongroom/internal/platform/publish"
)

var _ provider = (*GCPConfig)(nil)

func (*GCPConfig) name() string { return "gcp" }

// translate translates the block for internal/platform/gcp/gcppublish.
func (c *GCPConfig) translate() gcppublish.Config {
	return gcppublish.Config{
		Project: c.Project, Bucket: c.Bucket, MachineType: c.MachineType, Network: c.Network, Subnetwork: c.Subnetwork, NetworkTags: c.NetworkTags,
		ServiceAccount: c.ServiceAccount, KMSKey: c.KMSKey, StorageLocation: c.StorageLocation, DiskType: c.DiskType, DiskSize: int64(c.DiskSize), SecureBoot: c.SecureBoot,
	}
}

func (c *GCPConfig) check(template string, tags map[string]string) error {
	return c.translate().Check(template, tags)
}

// open accepts a raw.tar.gz of strongroom-image, which is the format that Google Cloud imports.
func (*GCPConfig) open(ctx context.Context, artifact packersdk.Artifact) (publish.Image, error) {
	return openDisk(ctx, artifact, image.FormatTarGz)
}

func (c *GCPConfig) publish(ctx context.Context, request publish.Request, dry *publish.Calls) (publish.Result, error) {
	var clients gcppublish.Clients
	var err error
	if dry != nil {
		clients, err = gcppublish.Recording(ctx, dry)
	} else {
		clients, err = gcppublish.Connect(ctx)
	}
	if err != nil {
		return publish.Result{}, err
	}
	return gcppublish.Publish(ctx, clients, c.translate(), request)
}
