package awspublish

import (
	"errors"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/ratelimit"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/smithy-go"
)

const (
	// attempts is the maximum number of attempts for a request. With a backoff of up to 20 s, it covers some minutes of throttling.
	attempts = 12
	// snapshotAttempts covers the minutes in which the EBS direct APIs do not know a new snapshot: https://github.com/awslabs/coldsnap/pull/56
	snapshotAttempts = 24
)

// retryer allows more attempts than the SDK's default, and no retry quota, which would abort a large upload when it is throttled.
func retryer() aws.Retryer {
	return retry.NewStandard(func(o *retry.StandardOptions) {
		o.MaxAttempts = attempts
		o.RateLimiter = ratelimit.None
	})
}

// snapshotRetryer adds the retryable errors of the EBS direct APIs that the SDK does not know:
// https://docs.aws.amazon.com/ebs/latest/userguide/error-retries.html
type snapshotRetryer struct{ aws.Retryer }

func (snapshotRetryer) MaxAttempts() int { return snapshotAttempts }

func (r snapshotRetryer) IsErrorRetryable(err error) bool {
	if api, ok := errors.AsType[smithy.APIError](err); ok {
		switch api.ErrorCode() {
		case "RequestThrottleException", "ConcurrentLimitExceededException":
			return true
		case "ResourceNotFoundException": // the snapshot is new
			return true
		case "ValidationException":
			return api.ErrorMessage() == "Failed to read block data"
		}
	}
	return r.Retryer.IsErrorRetryable(err)
}

// settling repeats a request that refers to a resource of a moment ago while EC2 responds with one of the codes:
// https://docs.aws.amazon.com/ec2/latest/devguide/eventual-consistency.html
func settling(codes ...string) func(*ec2.Options) {
	return func(o *ec2.Options) { o.Retryer = retry.AddWithErrorCodes(o.Retryer, codes...) }
}
