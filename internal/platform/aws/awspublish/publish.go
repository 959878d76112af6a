package awspublish

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/strongroom/strongroom/internal/platform/publish"
)

// publication is one call of Publish.
type publication struct {
	config       Config
	request      publish.Request
	image        publish.Image
	registration string
	clients      Clients
	log          *slog.Logger
	undo         publish.Undo
	changed      bool
}

// Publish creates or updates the AMI and the launch template. For an image without a file, Digest is the id of an existing AMI. After an error, it removes the resources
// that it has created, or lists them in the error.
func Publish(ctx context.Context, clients Clients, config Config, request publish.Request) (publish.Result, error) {
	p := &publication{
		config: config, request: request, image: request.Image, clients: clients, log: request.Log,
		registration: registrationOf(request.Image.Digest, config),
	}
	if len(request.NodeConfig) > 0 && len(config.SecurityGroups) == 0 {
		return publish.Result{}, errors.New("node_config: without aws.security_group_ids there is no launch template that has it")
	}
	if len(request.NodeConfig) > maxUserData {
		return publish.Result{}, fmt.Errorf("node_config: too large: %d bytes, but user data is limited to %d", len(request.NodeConfig), maxUserData)
	}
	if err := p.image.CheckDiskSize("aws.volume_size", int64(config.VolumeSize)); err != nil {
		return publish.Result{}, err
	}
	if config.InstanceType != "" {
		if err := p.image.CheckMachine("aws.instance_type", config.InstanceType, architecture(config.InstanceType)); err != nil {
			return publish.Result{}, err
		}
	}
	result, err := p.run(ctx)
	if err != nil {
		return publish.Result{}, p.undo.Back(ctx, err)
	}
	return result, nil
}

func (p *publication) run(ctx context.Context) (publish.Result, error) {
	var image types.Image
	var err error
	if p.image.File != "" {
		image, err = p.register(ctx)
	} else {
		image, err = p.existing(ctx)
	}
	if err != nil {
		return publish.Result{}, err
	}
	p.undo.Keep() // the image is complete, and of use without a template
	made := *image.ImageId
	if len(p.config.SecurityGroups) > 0 {
		t, err := p.launchTemplate(ctx, image)
		if err != nil {
			return publish.Result{}, err
		}
		made = t.String()
	}
	if p.config.Parameter != "" {
		if err := p.parameter(ctx, *image.ImageId); err != nil {
			return publish.Result{}, err
		}
	}
	return publish.Result{
		ID: made, Image: *image.ImageId, Region: p.config.Region, Changed: p.changed, Terraform: p.terraform(image),
	}, nil
}

// command returns an AWS CLI command.
func (p *publication) command(rest string) string {
	return "aws ec2 " + rest + " --region " + p.config.Region
}
