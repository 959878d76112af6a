package aws

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/service/ec2"
)

// operation is one method of an SDK's client.
//
// For EC2 and Auto Scaling, this package stores methods instead of clients. If an interface can reach a client, even
// through a field, the linker keeps all of its operations. docs/development/code.md#design-decisions, "The size of imagebuild", explains why.
type operation[Input, Output, Options any] func(context.Context, *Input, ...func(*Options)) (*Output, error)

// instanceDescriber gives the SDK's paginator the one method that it calls.
type instanceDescriber operation[ec2.DescribeInstancesInput, ec2.DescribeInstancesOutput, ec2.Options]

func (d instanceDescriber) DescribeInstances(ctx context.Context, in *ec2.DescribeInstancesInput,
	options ...func(*ec2.Options)) (*ec2.DescribeInstancesOutput, error) {
	return d(ctx, in, options...)
}
