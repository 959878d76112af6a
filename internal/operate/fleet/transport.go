package fleet

import (
	"io"
	"net/http"

	"github.com/strongroom/strongroom/internal/base/text"
)

// maxResponse is the size of the largest response of Prometheus. One series for each control of a thousand nodes has some tens of MiB.
const maxResponse = 1 << 30

// limitedTransport limits the responses, which the client of Prometheus reads whole.
type limitedTransport struct {
	next  http.RoundTripper
	limit int64
}

func (t limitedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := t.next.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	response.Body = struct {
		io.Reader
		io.Closer
	}{text.Limit(response.Body, t.limit), response.Body}
	return response, nil
}
