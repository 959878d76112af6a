package aws

import (
	"errors"
	"strings"

	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/strongroom/strongroom/internal/cloud/apierror"
)

// describe returns the reason of an error of the SDK, or nil. The hints are those of [apierror.Response.Describe].
func describe(err error, denied, missing string) error {
	var response *smithyhttp.ResponseError
	if !errors.As(err, &response) || response.HTTPStatusCode() < 300 { // 0: no response
		if operation, ok := errors.AsType[*smithy.OperationError](err); ok {
			err = operation.Err
		}
		return apierror.Unanswered(err)
	}
	r := apierror.Response{Status: response.HTTPStatusCode()}
	if api, ok := errors.AsType[smithy.APIError](err); ok {
		// The rest of EC2's message is the request, encrypted.
		r.Message, _, _ = strings.Cut(api.ErrorMessage(), " Encoded authorization failure message")
		r.Code, r.Denied = api.ErrorCode(), strings.HasPrefix(api.ErrorCode(), "AccessDenied")
	}
	switch r.Code {
	case "AuthFailure", "InvalidClientTokenId", "InvalidSignatureException", "RequestExpired", "RequestTimeTooSkewed":
		r.Hint = "check this node's clock and the region"
	case "SignatureDoesNotMatch":
		r.Hint = "check the secret key, the region and this machine's clock"
	}
	return r.Describe(denied, missing)
}
