package awspublish

import (
	"cmp"
	"context"
	"slices"
	"sync"

	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
	"github.com/aws/aws-sdk-go-v2/service/ebs"
	ebstypes "github.com/aws/aws-sdk-go-v2/service/ebs/types"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	ssmtypes "github.com/aws/aws-sdk-go-v2/service/ssm/types"
	"github.com/aws/smithy-go"
	"github.com/aws/smithy-go/middleware"

	"github.com/strongroom/strongroom/internal/platform/publish"
)

// recordInto intercepts each call before the SDK adds random tokens to its input.
func recordInto(calls *publish.Calls) []func(*middleware.Stack) error {
	r := &recorder{calls: calls}
	return []func(*middleware.Stack) error{func(stack *middleware.Stack) error {
		return stack.Initialize.Add(middleware.InitializeMiddlewareFunc("StrongroomDryRun",
			func(ctx context.Context, in middleware.InitializeInput, _ middleware.InitializeHandler) (middleware.InitializeOutput, middleware.Metadata, error) {
				service, action := awsmiddleware.GetServiceID(ctx), awsmiddleware.GetOperationName(ctx)
				result, err := r.respond(service, action, in.Parameters)
				return middleware.InitializeOutput{Result: result}, middleware.Metadata{}, err
			}), middleware.Before)
	}}
}

type recorder struct {
	calls  *publish.Calls
	mu     sync.Mutex
	blocks *blocks
	value  *string // of the parameter
}

// blocks combines all PutSnapshotBlock calls into one, because an image has hundreds in random order.
type blocks struct{ list []*ebs.PutSnapshotBlockInput }

// MarshalJSON sorts the blocks by index.
func (b *blocks) MarshalJSON() ([]byte, error) {
	slices.SortFunc(b.list, func(x, y *ebs.PutSnapshotBlockInput) int { return cmp.Compare(*x.BlockIndex, *y.BlockIndex) })
	return marshal(b.list)
}

func (r *recorder) respond(service, action string, input any) (any, error) {
	if block, ok := input.(*ebs.PutSnapshotBlockInput); ok {
		r.mu.Lock()
		defer r.mu.Unlock()
		if r.blocks == nil {
			r.blocks = new(blocks)
			r.calls.Add(publish.Call{Service: service, Action: action, Input: r.blocks})
		}
		written := *block
		written.BlockData = nil // found in the disk at BlockIndex times 512 KiB
		r.blocks.list = append(r.blocks.list, &written)
		return &ebs.PutSnapshotBlockOutput{}, nil
	}
	r.calls.Add(publish.Call{Service: service, Action: action, Input: input})
	switch in := input.(type) {
	case *ebs.StartSnapshotInput:
		return &ebs.StartSnapshotOutput{SnapshotId: new("${StartSnapshot.SnapshotId}"), BlockSize: new(int32(blockSize))}, nil
	case *ebs.CompleteSnapshotInput:
		return &ebs.CompleteSnapshotOutput{Status: ebstypes.StatusCompleted}, nil
	case *ec2.DescribeSnapshotsInput:
		out := &ec2.DescribeSnapshotsOutput{}
		for _, id := range in.SnapshotIds {
			out.Snapshots = append(out.Snapshots, types.Snapshot{SnapshotId: &id, State: types.SnapshotStateCompleted})
		}
		return out, nil
	case *ec2.RegisterImageInput:
		return &ec2.RegisterImageOutput{ImageId: new("${RegisterImage.ImageId}")}, nil
	case *ec2.DescribeImagesInput:
		out := &ec2.DescribeImagesOutput{}
		for _, id := range in.ImageIds {
			out.Images = append(out.Images, types.Image{
				ImageId: &id, State: types.ImageStateAvailable, RootDeviceName: new("${DescribeImages.RootDeviceName}"),
				BootMode: types.BootModeValuesUefi, TpmSupport: types.TpmSupportValuesV20,
			})
		}
		return out, nil
	case *ec2.DescribeLaunchTemplateVersionsInput:
		return nil, &smithy.GenericAPIError{Code: noTemplate}
	case *ec2.CreateLaunchTemplateInput:
		return &ec2.CreateLaunchTemplateOutput{LaunchTemplate: &types.LaunchTemplate{
			LaunchTemplateId: new("${CreateLaunchTemplate.LaunchTemplateId}"), LatestVersionNumber: new(int64(1)),
		}}, nil
	case *ssm.GetParameterInput:
		if r.value == nil {
			return nil, &ssmtypes.ParameterNotFound{}
		}
		return &ssm.GetParameterOutput{Parameter: &ssmtypes.Parameter{Value: r.value}}, nil
	case *ssm.PutParameterInput:
		r.value = in.Value
		return &ssm.PutParameterOutput{}, nil
	}
	return nil, &smithy.GenericAPIError{Code: "DryRun", Message: action + " is not supported in a dry run"}
}
