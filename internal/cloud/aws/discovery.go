package aws

import (
	"cmp"
	"context"
	"fmt"

	sdk "github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/strongroom/strongroom/internal/cloud"
)

func discovery() *cloud.Discovery {
	return &cloud.Discovery{
		Label:    Name,
		Required: [][]string{{"tag_key", "tag_value"}},
		Optional: []string{"addr_type", "region", "endpoint", "service"},
		Example:  `for example "provider=aws tag_key=strongroom tag_value=prod-eu1"`,
		Invalid:  invalidOption,
		Host:     regionalHost("ec2"),
		Find:     find,
	}
}

func invalidOption(key, value string) string {
	switch key {
	case "addr_type":
		return cloud.Mismatch(value, `^(private_v4|public_v4|public_v6)$`, "must be private_v4, public_v4 or public_v6")
	case "service":
		return cloud.Mismatch(value, `^ec2$`, "only ec2 is supported")
	case "region":
		return cloud.Mismatch(value, `^[a-z]{2,5}(-[a-z0-9]{1,12}){1,4}$`, "invalid region, for example eu-central-1")
	case "endpoint":
		return cloud.InvalidEndpoint(value)
	}
	return ""
}

// find lists the running instances with a tag.
func find(ctx context.Context, instance cloud.Instance, o cloud.Options) ([]string, error) {
	own, err := thisInstance(ctx, instance.Metadata)
	if err != nil {
		return nil, err
	}
	options := ec2.Options{
		Region: cmp.Or(o["region"], own.Region), Credentials: credentials(instance.Metadata), HTTPClient: sdkClient{instance.HTTP}, Retryer: sdk.NopRetryer{},
	}
	if o["endpoint"] != "" {
		options.BaseEndpoint = sdk.String(o["endpoint"])
	}
	describer := instanceDescriber(ec2.New(options).DescribeInstances)
	pages := ec2.NewDescribeInstancesPaginator(describer, &ec2.DescribeInstancesInput{
		Filters: []types.Filter{
			{Name: sdk.String("tag:" + o["tag_key"]), Values: []string{o["tag_value"]}},
			{Name: sdk.String("instance-state-name"), Values: []string{string(types.InstanceStateNameRunning)}},
		},
		MaxResults: sdk.Int32(200),
	}, func(o *ec2.DescribeInstancesPaginatorOptions) { o.StopOnDuplicateToken = true })
	kind := cmp.Or(o["addr_type"], "private_v4")
	found := cloud.Candidates{Own: own.InstanceID}
	for pages.HasMorePages() && !found.Full() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, fmt.Errorf("ec2:DescribeInstances in %s: %w", options.Region,
				describe(err, "the role of this instance needs the permission ec2:DescribeInstances", ""))
		}
		for _, reservation := range page.Reservations {
			for _, i := range reservation.Instances {
				found.Add(sdk.ToString(i.InstanceId), ec2Addresses(i, kind)...)
			}
		}
	}
	return found.Result(fmt.Sprintf("the tag %s=%s in %s, and an address of type %s", o["tag_key"], o["tag_value"], options.Region, kind))
}

// ec2Addresses returns those that go-discover selects.
func ec2Addresses(i types.Instance, kind string) []string {
	switch kind {
	case "public_v4":
		return []string{sdk.ToString(i.PublicIpAddress)}
	case "public_v6":
		var all []string
		for _, n := range i.NetworkInterfaces {
			for _, a := range n.Ipv6Addresses {
				all = append(all, sdk.ToString(a.Ipv6Address))
			}
		}
		return all
	}
	return []string{sdk.ToString(i.PrivateIpAddress)}
}
