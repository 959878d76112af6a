package aws

import (
	"context"
	"fmt"
	"slices"
	"strings"

	sdk "github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/autoscaling"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/platform/aws/awslogin"
	"github.com/strongroom/strongroom/internal/platform/aws/awspublish"
	"github.com/strongroom/strongroom/internal/platform/publish"
	"github.com/strongroom/strongroom/internal/platform/scalinggroup"
)

// client stores no client of the SDK, because the linker would then keep all their operations.
type client struct {
	config                sdk.Config
	owner                 *string // the id of the account
	region, group, bucket string
	accounts, subnets     []string
}

func open(root *scalinggroup.Root) scalinggroup.Account {
	return &client{
		region: root.ForCheck("aws.region"), group: root.Text("name"), bucket: root.Text(storeArgument),
		accounts: root.List("aws.allowed_account_ids"), subnets: root.List("subnet_ids"),
	}
}

func (c *client) Zones() int { return len(c.subnets) }

func (c *client) Login(ctx context.Context) (err error) {
	const hint = `set AWS_PROFILE, or run "aws sso login"`
	c.config, err = awslogin.Load(ctx, c.region)
	if err != nil {
		return hints.With(err, hint)
	}
	if _, err := c.Credentials(ctx); err != nil {
		return hints.With(err, hint)
	}
	caller, err := sts.NewFromConfig(c.config).GetCallerIdentity(ctx, nil)
	if err != nil {
		return hints.With(err, hint)
	}
	c.owner = caller.Account
	if id := sdk.ToString(caller.Account); !slices.Contains(c.accounts, id) {
		return hints.With(fmt.Errorf("the credentials are for the account %s, and %s names %s", id, scalinggroup.RootFile,
			strings.Join(c.accounts, ", ")), hint)
	}
	return nil
}

func (c *client) Credentials(ctx context.Context) ([]string, error) {
	keys, err := c.config.Credentials.Retrieve(ctx)
	return []string{
		"AWS_ACCESS_KEY_ID=" + keys.AccessKeyID, "AWS_SECRET_ACCESS_KEY=" + keys.SecretAccessKey, "AWS_SESSION_TOKEN=" + keys.SessionToken,
		"AWS_REGION=" + c.region, // The seal prefers this variable to its own setting.
	}, err
}

func (c *client) Networks(ctx context.Context) ([]string, error) {
	found, err := ec2.NewFromConfig(c.config).DescribeSubnets(ctx, &ec2.DescribeSubnetsInput{SubnetIds: c.subnets})
	if err != nil {
		return nil, err
	}
	var networks []string
	for _, subnet := range found.Subnets {
		networks = append(networks, sdk.ToString(subnet.CidrBlock))
	}
	return networks, nil
}

func (c *client) Machines(ctx context.Context) ([]scalinggroup.Machine, error) {
	found, err := autoscaling.NewFromConfig(c.config).DescribeAutoScalingGroups(ctx,
		&autoscaling.DescribeAutoScalingGroupsInput{AutoScalingGroupNames: []string{c.group}})
	if err != nil || len(found.AutoScalingGroups) == 0 {
		return nil, err
	}
	addresses, err := c.addresses(ctx)
	if err != nil {
		return nil, err
	}
	var machines []scalinggroup.Machine
	for _, instance := range found.AutoScalingGroups[0].Instances {
		id := sdk.ToString(instance.InstanceId)
		if !strings.HasPrefix(string(instance.LifecycleState), "Terminat") {
			machines = append(machines, scalinggroup.Machine{Name: id, ID: id, Address: addresses[id], Zone: sdk.ToString(instance.AvailabilityZone)})
		}
	}
	return machines, nil
}

// addresses uses a filter, because EC2 refuses the id of an instance that has only just started.
func (c *client) addresses(ctx context.Context) (map[string]string, error) {
	found, err := ec2.NewFromConfig(c.config).DescribeInstances(ctx, &ec2.DescribeInstancesInput{
		Filters: []types.Filter{{Name: sdk.String("tag:aws:autoscaling:groupName"), Values: []string{c.group}}},
	})
	if err != nil {
		return nil, err
	}
	addresses := map[string]string{}
	for _, reservation := range found.Reservations {
		for _, instance := range reservation.Instances {
			addresses[sdk.ToString(instance.InstanceId)] = sdk.ToString(instance.PrivateIpAddress)
		}
	}
	return addresses, nil
}

func (c *client) Publish(ctx context.Context, request publish.Request, keys scalinggroup.BootKeys) (string, error) {
	clients, err := awspublish.Connect(ctx, c.region)
	if err != nil {
		return "", err
	}
	settings := awspublish.Config{Region: c.region}
	if keys.SignatureList != nil {
		settings.UEFIData = awspublish.UEFIData(keys.SignatureList)
	}
	result, err := awspublish.Publish(ctx, clients, settings, request)
	return result.Image, err
}

func (c *client) ImageIsGone(ctx context.Context, id string) bool {
	images, err := c.findImage(ctx, id)
	return err == nil && len(images) == 0
}

// findImage uses a filter, with which an unknown id is no error.
func (c *client) findImage(ctx context.Context, id string) ([]types.Image, error) {
	byID := types.Filter{Name: sdk.String("image-id"), Values: []string{id}}
	found, err := ec2.NewFromConfig(c.config).DescribeImages(ctx, &ec2.DescribeImagesInput{Owners: []string{"self"}, Filters: []types.Filter{byID}})
	if err != nil {
		return nil, err
	}
	return found.Images, nil
}
