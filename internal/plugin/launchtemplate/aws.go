package launchtemplate

import (
	"context"
	"fmt"
	"slices"

	packersdk "github.com/hashicorp/packer-plugin-sdk/packer"

	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/platform/aws/awspublish"
	"github.com/strongroom/strongroom/internal/platform/publish"
)

var _ provider = (*AWSConfig)(nil)

func (*AWSConfig) name() string { return "aws" }

// translate translates the block, except for its file.
func (c *AWSConfig) translate() awspublish.Config {
	return awspublish.Config{
		Region: c.Region, InstanceType: c.InstanceType, InstanceProfile: c.InstanceProfile, SecurityGroups: c.SecurityGroupIDs,
		KMSKey: c.KMSKeyID, VolumeSize: int32(min(c.VolumeSize, 1<<30)), Dedicated: c.DedicatedTenancy, Parameter: c.SSMParameter,
	}
}

func (c *AWSConfig) check(template string, tags map[string]string) error {
	return c.translate().Check(template, tags)
}

// open accepts a raw disk of strongroom-image, or the AMI that another builder made in the region.
func (c *AWSConfig) open(ctx context.Context, artifact packersdk.Artifact) (publish.Image, error) {
	if !slices.Contains(awspublish.BuilderIDs, artifact.BuilderId()) {
		return openDisk(ctx, artifact, image.FormatRaw)
	}
	images, err := awspublish.ParseArtifactID(artifact.Id())
	if err != nil {
		return publish.Image{}, err
	}
	id, ok := images[c.Region]
	if !ok {
		return publish.Image{}, fmt.Errorf("aws.region: the build made no AMI in %s: %s", c.Region, artifact.Id())
	}
	return publish.Image{Digest: id, Unknown: true}, nil
}

func (c *AWSConfig) publish(ctx context.Context, request publish.Request, dry *publish.Calls) (publish.Result, error) {
	config := c.translate()
	var err error
	if config.UEFIData, err = readOptional("aws.uefi_data", c.UEFIData); err != nil {
		return publish.Result{}, err
	}
	if dry != nil {
		return awspublish.Publish(ctx, awspublish.Recording(c.Region, dry), config, request)
	}
	clients, err := awspublish.Connect(ctx, c.Region)
	if err != nil {
		return publish.Result{}, err
	}
	return awspublish.Publish(ctx, clients, config, request)
}
