package httpclient

import (
	"net/http"
	"net/url"
)

// RetryLocation is the Location of all redirects of a node's server.
//
// A standby redirects requests for about a second after each change of the active node, to a load balancer or to a node
// that may redirect them again. Vault's Go client reports the second redirect as a success, although nothing was read or
// written (issue 5813 of hashicorp/vault). Each part of this location makes such a request fail:
//
//   - net/http cannot parse the path, so Vault's Go client retries after its usual pause.
//   - OkHttp and HttpURLConnection can parse it, and fail to connect. They would return a redirect that they cannot parse
//     as the result, which Spring reads as a missing secret.
//   - The port keeps the token from a web server that a resolver offers for unknown names.
const RetryLocation = "https://standby.invalid:1/%try-again"

// RetryLocationReader is a transport that replaces a redirect's location with the request's URL if it cannot be parsed,
// like [RetryLocation] and that of older nodes. The caller then gets the redirect instead of an error.
type RetryLocationReader struct{ http.RoundTripper }

// RoundTrip implements [http.RoundTripper].
func (t RetryLocationReader) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := t.RoundTripper.RoundTrip(request)
	if err != nil || response.StatusCode != http.StatusTemporaryRedirect {
		return response, err
	}
	if _, invalid := url.Parse(response.Header.Get("Location")); invalid != nil {
		response.Header.Set("Location", request.URL.String())
	}
	return response, nil
}

// CloseIdleConnections serves [http.Client.CloseIdleConnections].
func (t RetryLocationReader) CloseIdleConnections() {
	if closer, ok := t.RoundTripper.(interface{ CloseIdleConnections() }); ok {
		closer.CloseIdleConnections()
	}
}
