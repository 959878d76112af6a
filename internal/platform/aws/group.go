package aws

import (
	"context"
	"fmt"
	"strings"
	"time"

	sdk "github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/autoscaling"
	scaling "github.com/aws/aws-sdk-go-v2/service/autoscaling/types"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/platform/scalinggroup"
)

// stopTime is enough for an instance to go from stopping to stopped.
const stopTime = 5 * time.Minute

var _ scalinggroup.Supervisor = (*client)(nil)

// findGroup returns nil if the group does not exist.
func (c *client) findGroup(ctx context.Context) (*scaling.AutoScalingGroup, error) {
	found, err := autoscaling.NewFromConfig(c.config).DescribeAutoScalingGroups(ctx,
		&autoscaling.DescribeAutoScalingGroupsInput{AutoScalingGroupNames: []string{c.group}})
	if err != nil || len(found.AutoScalingGroups) == 0 {
		return nil, err
	}
	return &found.AutoScalingGroups[0], nil
}

func (c *client) Machines(ctx context.Context) ([]scalinggroup.Machine, error) {
	group, err := c.findGroup(ctx)
	if group == nil {
		return nil, err
	}
	instances, err := c.instances(ctx)
	if err != nil {
		return nil, err
	}
	var machines []scalinggroup.Machine
	for _, member := range group.Instances {
		id := sdk.ToString(member.InstanceId)
		instance := instances[id]
		hasLostItsDisk := isDismissed(member) && isTerminated(instance)
		if isInWarmPool(member) || isPastItsHook(member) || hasLostItsDisk {
			continue
		}
		machines = append(machines, scalinggroup.Machine{
			Name: id, ID: id, Address: sdk.ToString(instance.PrivateIpAddress), Zone: sdk.ToString(member.AvailabilityZone),
			Stopped: isStopped(instance), Dismissed: isDismissed(member),
		})
	}
	return machines, nil
}

func isInWarmPool(i scaling.Instance) bool {
	return strings.HasPrefix(string(i.LifecycleState), "Warmed:")
}

func isDismissed(i scaling.Instance) bool {
	return strings.HasPrefix(string(i.LifecycleState), "Terminat")
}

// isPastItsHook reports whether nothing can save the instance any more.
func isPastItsHook(i scaling.Instance) bool {
	return i.LifecycleState == scaling.LifecycleStateTerminatingProceed || i.LifecycleState == scaling.LifecycleStateTerminated
}

func isStopped(i types.Instance) bool {
	return i.State != nil && (i.State.Name == types.InstanceStateNameStopped || i.State.Name == types.InstanceStateNameStopping)
}

func isTerminated(i types.Instance) bool {
	return i.State != nil && (i.State.Name == types.InstanceStateNameTerminated || i.State.Name == types.InstanceStateNameShuttingDown)
}

// instances uses a filter, because EC2 refuses the id of an instance that has only just started.
func (c *client) instances(ctx context.Context) (map[string]types.Instance, error) {
	found, err := ec2.NewFromConfig(c.config).DescribeInstances(ctx, &ec2.DescribeInstancesInput{
		Filters: []types.Filter{{Name: sdk.String("tag:aws:autoscaling:groupName"), Values: []string{c.group}}},
	})
	if err != nil {
		return nil, err
	}
	instances := map[string]types.Instance{}
	for _, reservation := range found.Reservations {
		for _, instance := range reservation.Instances {
			instances[sdk.ToString(instance.InstanceId)] = instance
		}
	}
	return instances, nil
}

func (c *client) Start(ctx context.Context, m scalinggroup.Machine) error {
	err := ctx.Err()
	for range wait.Every(5 * time.Second).For(stopTime).Attempts(ctx) {
		_, err = ec2.NewFromConfig(c.config).StartInstances(ctx, &ec2.StartInstancesInput{InstanceIds: []string{m.ID}})
		isStopping := hasCode(err, "IncorrectInstanceState")
		if !isStopping {
			break
		}
	}
	return err
}

// Retain sets what the module cannot, because only recent versions of Terraform's provider know the policy. Those leave it
// as it is.
func (c *client) Retain(ctx context.Context) error {
	if err := c.setRetention(ctx, scaling.RetentionActionRetain); err != nil {
		return err
	}
	if c.statesReplacement {
		return nil
	}
	// The module has suspended these for want of the policy.
	_, err := autoscaling.NewFromConfig(c.config).ResumeProcesses(ctx, &autoscaling.ResumeProcessesInput{
		AutoScalingGroupName: &c.group, ScalingProcesses: []string{"HealthCheck", "ReplaceUnhealthy"},
	})
	return err
}

func (c *client) setRetention(ctx context.Context, action scaling.RetentionAction) error {
	_, err := autoscaling.NewFromConfig(c.config).UpdateAutoScalingGroup(ctx, &autoscaling.UpdateAutoScalingGroupInput{
		AutoScalingGroupName:    &c.group,
		InstanceLifecyclePolicy: &scaling.InstanceLifecyclePolicy{RetentionTriggers: &scaling.RetentionTriggers{TerminateHookAbandon: action}},
	})
	return err
}

// StopRetaining changes the policy first, because a kept instance enters the termination hook again.
func (c *client) StopRetaining(ctx context.Context) error {
	group, err := c.findGroup(ctx)
	if group == nil {
		return err
	}
	if isBeingDeleted := group.Status != nil; isBeingDeleted {
		return nil
	}
	if err := c.setRetention(ctx, scaling.RetentionActionTerminate); err != nil {
		return err
	}
	for _, member := range group.Instances {
		if member.LifecycleState != scaling.LifecycleStateTerminatingRetained {
			continue
		}
		_, err := autoscaling.NewFromConfig(c.config).TerminateInstanceInAutoScalingGroup(ctx,
			&autoscaling.TerminateInstanceInAutoScalingGroupInput{InstanceId: member.InstanceId, ShouldDecrementDesiredCapacity: sdk.Bool(false)})
		if err != nil {
			return err
		}
	}
	return nil
}

func (c *client) CheckNoRefresh(ctx context.Context) error {
	group, err := c.findGroup(ctx)
	if group == nil {
		return err
	}
	found, err := autoscaling.NewFromConfig(c.config).DescribeInstanceRefreshes(ctx,
		&autoscaling.DescribeInstanceRefreshesInput{AutoScalingGroupName: &c.group})
	if err != nil {
		return err
	}
	for _, refresh := range found.InstanceRefreshes {
		switch refresh.Status {
		case scaling.InstanceRefreshStatusPending, scaling.InstanceRefreshStatusInProgress, scaling.InstanceRefreshStatusBaking,
			scaling.InstanceRefreshStatusCancelling, scaling.InstanceRefreshStatusRollbackInProgress:
			cancel := hints.Quote("aws", "autoscaling", "cancel-instance-refresh", "--region", c.region, "--auto-scaling-group-name", c.group)
			return hints.With(fmt.Errorf("%w: its instance refresh is %s", scalinggroup.ErrRefreshing, refresh.Status),
				"wait until that has ended, or run "+cancel)
		}
	}
	return nil
}

func (c *client) LaunchFailure(ctx context.Context) (string, error) {
	group, err := c.findGroup(ctx)
	if group == nil || !lacksMachines(group) {
		return "", err
	}
	found, err := autoscaling.NewFromConfig(c.config).DescribeScalingActivities(ctx,
		&autoscaling.DescribeScalingActivitiesInput{AutoScalingGroupName: &c.group, MaxRecords: sdk.Int32(20)})
	if err != nil {
		return "", err
	}
	for _, activity := range found.Activities { // Those in progress come first, and then the latest.
		if !strings.HasPrefix(sdk.ToString(activity.Description), "Launching") {
			continue
		}
		switch activity.StatusCode {
		case scaling.ScalingActivityStatusCodeSuccessful:
			return "", nil
		case scaling.ScalingActivityStatusCodeFailed, scaling.ScalingActivityStatusCodeCancelled:
			return sdk.ToString(activity.StatusMessage), nil
		}
	}
	return "", nil
}

func lacksMachines(group *scaling.AutoScalingGroup) bool {
	missing := sdk.ToInt32(group.DesiredCapacity)
	for _, member := range group.Instances {
		if !isInWarmPool(member) && !isDismissed(member) {
			missing--
		}
	}
	return missing > 0
}
