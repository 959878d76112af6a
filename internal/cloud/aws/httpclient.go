package aws

import (
	"io"
	"net/http"
)

// sdkClient hides the method WriteTo of the SDK's request bodies. The SDK closes a body when the response begins, and
// WriteTo then returns io.EOF. If net/http is still looking for the body's end, it takes that for a failure, and closes the
// connection in the middle of the response.
type sdkClient struct{ client *http.Client }

func (c sdkClient) Do(request *http.Request) (*http.Response, error) {
	if request.Body != nil && request.Body != http.NoBody {
		request.Body = struct{ io.ReadCloser }{request.Body}
	}
	return c.client.Do(request)
}
