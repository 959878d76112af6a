package preflight

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/strongroom/strongroom/internal/base/text"
)

// largestBody limits a request and an answer.
const largestBody = 32 << 20

// ErrNotReadOnly is returned for a request that [ReadOnly] has stopped.
var ErrNotReadOnly = errors.New("the request was not sent, because it might change something")

type transportFunc func(*http.Request) (*http.Response, error)

func (f transportFunc) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// ReadOnly returns a transport that sends only the requests that harmless accepts.
func ReadOnly(next http.RoundTripper, harmless func(r *http.Request, body []byte) bool) http.RoundTripper {
	return transportFunc(func(r *http.Request) (*http.Response, error) {
		r, body, err := buffered(r)
		if err != nil {
			return nil, err
		}
		if !harmless(r, body) {
			return nil, fmt.Errorf("%s %s: %w", r.Method, r.URL.Path, ErrNotReadOnly)
		}
		return next.RoundTrip(r)
	})
}

// buffered reads the body of a request, and returns it with a request that can still be sent.
func buffered(r *http.Request) (*http.Request, []byte, error) {
	if r.Body == nil || r.Body == http.NoBody {
		return r, nil, nil
	}
	defer r.Body.Close()
	body, err := text.ReadAll(r.Body, largestBody)
	if err != nil {
		return nil, nil, err
	}
	clone := r.Clone(r.Context())
	clone.Body = io.NopCloser(bytes.NewReader(body))
	return clone, body, nil
}
