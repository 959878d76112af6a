// Package apitest plays a cloud's API in memory.
package apitest

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// Exchange is an expected request with its answer.
type Exchange struct {
	// Request is a regular expression for the method, the URL, the header and the body, in one line.
	Request string
	Status  int
	Answer  string
}

type script struct {
	t    *testing.T
	mu   sync.Mutex
	left []Exchange
}

// Expect returns a transport that answers each request with the first unused exchange that fits. All must be used.
func Expect(t *testing.T, exchanges []Exchange) http.RoundTripper {
	s := &script{t: t, left: exchanges}
	t.Cleanup(func() {
		if len(s.left) > 0 {
			t.Errorf("these requests were not sent: %v", s.left)
		}
	})
	return s
}

func (s *script) RoundTrip(r *http.Request) (*http.Response, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	line := fmt.Sprintf("%s %s %v %s", r.Method, r.URL, r.Header, must.Get(io.ReadAll(r.Body)))
	for i, e := range s.left {
		if regexp.MustCompile(e.Request).MatchString(line) {
			s.left = slices.Delete(s.left, i, i+1)
			return &http.Response{StatusCode: cmp.Or(e.Status, http.StatusOK), Body: io.NopCloser(strings.NewReader(e.Answer))}, nil
		}
	}
	s.t.Errorf("unexpected request: %s", line)
	return nil, errors.ErrUnsupported
}
