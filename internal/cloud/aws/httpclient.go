package aws

import (
	"crypto/tls"
	"errors"
	"io"
	"net/http"

	"github.com/strongroom/strongroom/internal/base/proxy"
)

// sdkClient hides the method WriteTo of the SDK's request bodies. The SDK closes a body when the response begins, and
// WriteTo then returns io.EOF. If net/http is still looking for the body's end, it takes that for a failure, and closes the
// connection in the middle of the response.
type sdkClient struct{ client *http.Client }

func (c sdkClient) Do(request *http.Request) (*http.Response, error) {
	if request.Body != nil && request.Body != http.NoBody {
		request.Body = struct{ io.ReadCloser }{request.Body}
	}
	response, err := c.client.Do(request)
	refusal, _ := errors.AsType[*proxy.RefusalError](err)
	isForbidden := refusal != nil && !refusal.HasTried()
	if isForbidden || errors.As(err, new(*tls.CertificateVerificationError)) {
		return nil, finalError{err}
	}
	return response, err
}

// finalError keeps the SDK from repeating a request, as it does after any other failure to connect.
type finalError struct{ error }

func (e finalError) Unwrap() error      { return e.error }
func (finalError) RetryableError() bool { return false }
