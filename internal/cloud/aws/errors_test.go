package aws

import (
	"errors"
	"net/http"
	"testing"

	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/strongroom/strongroom/internal/cloud/cloudtest"
)

func apiError(status int, code, message string) error {
	return &smithy.OperationError{ServiceID: "EC2", OperationName: "DescribeInstances", Err: &smithyhttp.ResponseError{
		Response: &smithyhttp.Response{Response: &http.Response{StatusCode: status}},
		Err:      &smithy.GenericAPIError{Code: code, Message: message},
	}}
}

func TestDescribe(t *testing.T) {
	const clock = "\n  hint: check this node's clock and the region"
	d := cloudtest.Describer(describe)
	d.ExpectUnanswered(t)
	d.Expect(t, apiError(403, "UnauthorizedOperation", "You are not authorized. Encoded authorization failure message: 4GIOHlTk"),
		"HTTP status 403: UnauthorizedOperation: You are not authorized.\n  hint: grant it")
	d.Expect(t, apiError(400, "AccessDeniedException", "no"),
		"HTTP status 400: AccessDeniedException: no\n  hint: grant it")
	d.Expect(t, apiError(401, "AuthFailure", ""),
		"HTTP status 401: AuthFailure"+clock)
	d.Expect(t, apiError(400, "RequestExpired", "Request has expired."),
		"HTTP status 400: RequestExpired: Request has expired."+clock)
	d.Expect(t, apiError(503, "RequestLimitExceeded", ""),
		"HTTP status 503: RequestLimitExceeded")
	d.Expect(t, &smithy.OperationError{ServiceID: "EC2", Err: errors.New("no role")}, "no role")
}

func FuzzDescribe(f *testing.F) {
	cloudtest.Describer(describe).Fuzz(f, func(body string) error { return apiError(400, body, body) })
}
