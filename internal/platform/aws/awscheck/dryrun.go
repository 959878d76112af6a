package awscheck

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/strongroom/strongroom/internal/platform/preflight/account"
)

// checkDryRuns asks EC2 itself, which applies the conditions and service control policies that the simulator cannot.
func (c *checker) checkDryRuns(ctx context.Context, subnets []subnet, rootDevice string) {
	name := c.Name + "-check" // the cluster's own resources may exist
	c.dryRun(ctx, "ec2:CreateLaunchTemplate", parameters{
		"LaunchTemplateName": name, "LaunchTemplateData.InstanceType": c.InstanceType,
	}, "launch-template")
	if len(subnets) == 0 {
		return
	}
	c.dryRun(ctx, "ec2:CreateSecurityGroup", parameters{
		"GroupName": name, "GroupDescription": name, "VpcId": subnets[0].VPC,
	}, "security-group")
	if rootDevice == "" {
		return
	}
	c.dryRun(ctx, "ec2:RunInstances", parameters{
		"ImageId": c.ImageID, "InstanceType": c.InstanceType, "MinCount": "1", "MaxCount": "1",

		"MetadataOptions.HttpTokens":                  "required",
		"MetadataOptions.HttpPutResponseHopLimit":     "1",
		"NetworkInterface.1.DeviceIndex":              "0",
		"NetworkInterface.1.SubnetId":                 subnets[0].ID,
		"NetworkInterface.1.AssociatePublicIpAddress": "false",
		"BlockDeviceMapping.1.DeviceName":             rootDevice,
		"BlockDeviceMapping.1.Ebs.Encrypted":          "true",
		"BlockDeviceMapping.1.Ebs.VolumeType":         "gp3",
		"BlockDeviceMapping.1.Ebs.VolumeSize":         strconv.Itoa(c.BootGiB()),
	}, "instance", "volume", "network-interface")
}

// try records only EC2's verdict. The request contains the tags, whose values a recording may have to leave out.
func (c *checker) try(ctx context.Context, action string, input parameters) error {
	verdict, err := account.Summary(c.s, action, func() (*account.Refusal, error) {
		err := c.query(ctx, action, input, &struct{}{})
		if verdict, ok := errors.AsType[*account.Refusal](err); ok {
			return verdict, nil
		}
		return nil, err
	})
	if verdict != nil {
		return verdict
	}
	return err
}

func (c *checker) dryRun(ctx context.Context, action string, input parameters, tagged ...string) {
	input["DryRun"] = "true"
	for i, resource := range tagged {
		for j, key := range slices.Sorted(maps.Keys(c.Tags)) {
			input[fmt.Sprintf("TagSpecification.%d.ResourceType", i+1)] = resource
			input[fmt.Sprintf("TagSpecification.%d.Tag.%d.Key", i+1, j+1)] = key
			input[fmt.Sprintf("TagSpecification.%d.Tag.%d.Value", i+1, j+1)] = c.Tags[key]
		}
	}
	check := "dry run of " + action
	err := c.try(ctx, action, input)
	switch {
	case account.HasCode(err, "DryRunOperation"):
		c.s.Pass(check, "EC2 would accept it")
	case account.HasCode(err, "UnauthorizedOperation"):
		c.s.Fail(check, err, "have the action allowed, or set the variable tags if a policy requires tags")
	case err == nil:
		c.s.Fail(check, errors.New("the endpoint has ignored DryRun"), "check AWS_ENDPOINT_URL, and delete what that server has created")
	default:
		c.s.Unknown(check, err, "correct what the message names, and run the check again")
	}
}
