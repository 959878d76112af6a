package aws

import (
	"context"
	"fmt"
	"slices"
	"strings"

	sdk "github.com/aws/aws-sdk-go-v2/aws"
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
	// statesReplacement means that the root sets replace_unhealthy. One that an earlier init has written does not.
	statesReplacement bool
}

func open(root *scalinggroup.Root) scalinggroup.Account {
	return &client{
		region: root.ForCheck("aws.region"), group: root.Text("name"), bucket: root.Text(storeArgument),
		accounts: root.List("aws.allowed_account_ids"), subnets: root.List("subnet_ids"),
		statesReplacement: root.Has("replace_unhealthy"),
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
