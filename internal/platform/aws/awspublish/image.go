package awspublish

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/strongroom/strongroom/internal/platform/publish"
)

const (
	// tagRegistration is a tag of snapshot and AMI with a digest of all their inputs, to find existing ones.
	tagRegistration = "strongroom:registration"
	// tagLevel states what the image's nodes can do. The module for AWS reads it.
	tagLevel   = "strongroom:feature-level"
	rootDevice = "/dev/xvda"
	waitLimit  = 30 * time.Minute
)

// registrationOf returns a digest of the disk and the settings for RegisterImage. Increment the number if a fixed setting changes.
func registrationOf(digest string, c Config) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "2\n%s\n%s\n%s\n", digest, c.KMSKey, c.UEFIData))
	return hex.EncodeToString(sum[:])
}

// register returns the AMI of this image, and creates it if necessary.
func (p *publication) register(ctx context.Context) (types.Image, error) {
	pages := ec2.NewDescribeImagesPaginator(describer{images: p.clients.EC2.DescribeImages}, &ec2.DescribeImagesInput{
		Owners:  []string{"self"}, // other accounts may publish AMIs with any tag
		Filters: []types.Filter{{Name: new("tag:" + tagRegistration), Values: []string{p.registration}}, {Name: new("state"), Values: []string{"available"}}},
	})
	for pages.HasMorePages() { // a page may be empty
		found, err := pages.NextPage(ctx)
		if err != nil {
			return types.Image{}, fmt.Errorf("cannot search for the AMI: %w", err)
		}
		if len(found.Images) > 0 {
			p.log.Info("Using the existing AMI " + *found.Images[0].ImageId)
			return found.Images[0], nil
		}
	}
	snapshot, err := p.snapshot(ctx)
	if err != nil {
		return types.Image{}, err
	}
	p.log.Info("Registering the image...")
	input := p.registerInput(snapshot)
	made, err := p.clients.EC2.RegisterImage(ctx, input, settling("InvalidSnapshot.NotFound"))
	if err != nil {
		return types.Image{}, fmt.Errorf("cannot register the image: %w", err)
	}
	id := *made.ImageId
	p.changed = true
	p.undo.Made("image "+id, p.command("deregister-image --image-id "+id), func(ctx context.Context) error {
		_, err := p.clients.EC2.DeregisterImage(ctx, &ec2.DeregisterImageInput{ImageId: &id}, settling("InvalidAMIID.NotFound"))
		return err
	})
	wait := ec2.NewImageAvailableWaiter(describer{images: p.clients.EC2.DescribeImages}, func(o *ec2.ImageAvailableWaiterOptions) {
		o.ClientOptions = append(o.ClientOptions, settling("InvalidAMIID.NotFound"))
		if p.clients.Poll > 0 {
			o.MinDelay, o.MaxDelay = p.clients.Poll, p.clients.Poll
		}
	})
	if err := wait.Wait(ctx, &ec2.DescribeImagesInput{ImageIds: []string{id}}, waitLimit); err != nil {
		return types.Image{}, fmt.Errorf("AMI %s did not become available: %w", id, err)
	}
	return types.Image{ImageId: &id, RootDeviceName: input.RootDeviceName}, nil
}

// maxImageName is EC2's limit.
const maxImageName = 128

// imageName ends in a part of the registration: names must be unique in account and region, also for two bakes of the same version.
func (p *publication) imageName() string {
	name, unique := p.image.Name+"-"+p.image.Version, "-"+p.registration[:12]
	return name[:min(len(name), maxImageName-len(unique))] + unique
}

// registerInput is the input of RegisterImage.
func (p *publication) registerInput(snapshot string) *ec2.RegisterImageInput {
	input := &ec2.RegisterImageInput{
		Name:               new(p.imageName()),
		Description:        new(p.image.Name + " " + p.image.Version),
		Architecture:       types.ArchitectureValuesX8664,
		VirtualizationType: new("hvm"),
		RootDeviceName:     new(rootDevice),
		BootMode:           types.BootModeValuesUefi,
		TpmSupport:         types.TpmSupportValuesV20,
		ImdsSupport:        types.ImdsSupportValuesV20,
		EnaSupport:         new(true),
		BlockDeviceMappings: []types.BlockDeviceMapping{{
			DeviceName: new(rootDevice),
			Ebs:        &types.EbsBlockDevice{SnapshotId: &snapshot, VolumeType: types.VolumeTypeGp3, DeleteOnTermination: new(true)},
		}},
		TagSpecifications: []types.TagSpecification{{ResourceType: types.ResourceTypeImage, Tags: p.resourceTags()}},
	}
	if p.image.Architecture == publish.ARM64 {
		input.Architecture = types.ArchitectureValuesArm64
	}
	if p.config.UEFIData != "" {
		input.UefiData = &p.config.UEFIData
	}
	return input
}

// existing returns an AMI of another builder.
func (p *publication) existing(ctx context.Context) (types.Image, error) {
	found, err := p.clients.EC2.DescribeImages(ctx, &ec2.DescribeImagesInput{ImageIds: []string{p.image.Digest}})
	if err != nil {
		return types.Image{}, fmt.Errorf("cannot read the AMI %s: %w", p.image.Digest, err)
	}
	if len(found.Images) != 1 || found.Images[0].RootDeviceName == nil {
		return types.Image{}, fmt.Errorf("cannot read the AMI %s: not found in this region", p.image.Digest)
	}
	image := found.Images[0]
	if image.TpmSupport != types.TpmSupportValuesV20 {
		p.log.Info(p.image.Digest + " has no TPM support, so its nodes cannot use one")
	}
	return image, nil
}
