package proxy

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// RefusalError is a proxy's own response to a request for a connection. net/http would report only its last words, such
// as "Forbidden", as if the destination had sent them.
type RefusalError struct {
	Proxy       string // HOST:PORT, and never the password
	Destination string
	Status      int
	Reason      string
}

// HasTried reports whether the proxy allows the destination, but has not reached it.
func (e *RefusalError) HasTried() bool { return e.Status >= http.StatusInternalServerError }

func (e *RefusalError) Error() string {
	verb := "refuses the connection"
	if e.HasTried() {
		verb = "cannot connect"
	}
	return fmt.Sprintf("the proxy %s %s to %s: HTTP status %d %.100s", e.Proxy, verb, e.Destination, e.Status, e.Reason)
}

// Advice contains the hints for a [RefusalError], which depend on where the proxy was set.
type Advice struct {
	Login string // the proxy does not accept the credentials
	Allow string // the proxy does not allow the destination
	Reach string // the proxy has not reached the destination; it may be empty
}

// Explain makes a transport return a [RefusalError] with this advice.
func (a Advice) Explain(t *http.Transport) {
	t.OnProxyConnectResponse = func(_ context.Context, through *url.URL, request *http.Request, response *http.Response) error {
		return a.refusal(through, request.Host, response)
	}
}

// refusal returns nil if the proxy has made the connection.
func (a Advice) refusal(through *url.URL, destination string, response *http.Response) error {
	if response.StatusCode == http.StatusOK {
		return nil
	}
	_, reason, _ := strings.Cut(response.Status, " ")
	err := &RefusalError{
		Proxy: through.Host, Destination: destination, Status: response.StatusCode,
		Reason: cmp.Or(reason, http.StatusText(response.StatusCode)),
	}
	switch {
	case err.Status == http.StatusProxyAuthRequired, err.Status == http.StatusUnauthorized:
		return hints.With(err, a.Login)
	case err.HasTried():
		return hints.With(err, a.Reach)
	}
	return hints.With(err, a.Allow)
}
