package publish

import (
	"net/http"
	"time"

	"github.com/hashicorp/go-retryablehttp"

	"github.com/strongroom/strongroom/internal/base/proxy"
	"github.com/strongroom/strongroom/internal/cloud/apierror"
)

// Retrying returns a transport for SDKs without retries. It repeats requests after throttling, 5xx and connection
// errors, with Retry-After or an exponential backoff.
func Retrying(pause time.Duration) http.RoundTripper {
	client := retryablehttp.NewClient()
	proxy.UseEnvironment(client.HTTPClient.Transport.(*http.Transport))
	client.Logger = nil
	client.RetryMax = 11
	client.RetryWaitMin, client.RetryWaitMax = pause, 20*pause
	client.CheckRetry = apierror.Retry
	client.ErrorHandler = retryablehttp.PassthroughErrorHandler
	return &retryablehttp.RoundTripper{Client: client}
}
