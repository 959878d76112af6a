package awspublish

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	"github.com/aws/aws-sdk-go-v2/service/ssm/types"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
)

// Systems Manager gets five minutes to validate an AMI.
const (
	validationReads = 100
	validationPause = 3 * time.Second
)

// parameter writes the id of the AMI to an SSM parameter, for `resolve:ssm:`.
func (p *publication) parameter(ctx context.Context, id string) error {
	name := p.config.Parameter
	if there, err := p.readParameter(ctx); err != nil || there == id {
		return err
	}
	p.log.Info("Writing the parameter " + name + "...")
	_, err := p.clients.SSM.PutParameter(ctx, &ssm.PutParameterInput{
		Name: &name, Value: &id, Type: types.ParameterTypeString, DataType: new("aws:ec2:image"), Overwrite: new(true),
		Description: new("AMI of " + p.request.Name),
	})
	if err != nil {
		return fmt.Errorf("cannot write the parameter %s: %w", name, err)
	}
	p.changed = true
	p.undo.Keep() // the parameter may name the AMI at any time from now on
	return p.awaitParameter(ctx, id)
}

// awaitParameter waits until the parameter has a value. PutParameter responds before the AMI is validated, and an AMI
// that fails the validation leaves the parameter as it was.
func (p *publication) awaitParameter(ctx context.Context, id string) error {
	reads := wait.Every(cmp.Or(p.clients.Poll, validationPause)).Times(validationReads)
	for attempt := range reads.Attempts(ctx) {
		there, err := p.readParameter(ctx)
		if err != nil || there == id {
			return err
		}
		if attempt.Last() {
			return hints.With(
				fmt.Errorf("the parameter %s is %s: Systems Manager has not accepted %s",
					p.config.Parameter, cmp.Or(there, "missing"), id),
				"allow ec2:DescribeImages, with which it validates the AMI; it reports the reason to EventBridge")
		}
	}
	return ctx.Err()
}

// readParameter returns "" if the parameter does not exist.
func (p *publication) readParameter(ctx context.Context) (string, error) {
	out, err := p.clients.SSM.GetParameter(ctx, &ssm.GetParameterInput{Name: &p.config.Parameter})
	if _, missing := errors.AsType[*types.ParameterNotFound](err); missing || err == nil && out.Parameter == nil {
		return "", nil
	}
	if err != nil {
		return "", fmt.Errorf("cannot read the parameter %s: %w", p.config.Parameter, err)
	}
	return aws.ToString(out.Parameter.Value), nil
}
