package vault

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// ResponseError is a response with another status than success. A redirect is one too.
type ResponseError struct {
	Path       string // below /v1/, without the query
	StatusCode int
	Errors     string // the server's own, on one line; empty: it gave none
}

func (e *ResponseError) Error() string {
	if e.Errors == "" {
		return fmt.Sprintf("%s: HTTP status %d", e.Path, e.StatusCode)
	}
	return fmt.Sprintf("%s: HTTP status %d: %s", e.Path, e.StatusCode, e.Errors)
}

// parseErrors returns the errors of a response body on one line, and nothing of a body that is not the server's JSON.
func parseErrors(body []byte) string {
	var response struct {
		Errors []string `json:"errors"`
	}
	_ = json.Unmarshal(body, &response)
	// They begin and end with lines of their own.
	return strings.Join(strings.Fields(strings.Join(response.Errors, "; ")), " ")
}

const invalidToken = "permission denied: the token has expired, was revoked or belongs to another cluster"

// InvalidToken reports whether the server has said that it does not know the request's token. OpenBao never says so.
func InvalidToken(err error) bool { return err != nil && Reason(err) == invalidToken }

// explainDenied names the cause of a request that was denied with its token. Only Vault tells an invalid token from one without the policy.
func explainDenied(text string) string {
	switch {
	case strings.Contains(text, "invalid token"):
		return invalidToken
	case strings.HasSuffix(text, "permission denied"):
		return "permission denied: the token's policies do not allow this, or it has expired"
	}
	return text
}

// StatusCode is the HTTP status of a [ResponseError]; 0: err is none.
func StatusCode(err error) int {
	if e, ok := errors.AsType[*ResponseError](err); ok {
		return e.StatusCode
	}
	return 0
}

// Reason is the server's own errors without path and status, or else err's text with its hints.
func Reason(err error) string {
	var e *ResponseError
	if errors.As(err, &e) && e.Errors != "" {
		return e.Errors
	}
	return hints.Render(err)
}

// NotForwarded reports whether a standby could not forward a request to the active node: an election is under way, or has just ended. Until the standby is
// connected to the new active node, it responds with a redirect.
func NotForwarded(err error) bool {
	switch StatusCode(err) {
	case http.StatusTemporaryRedirect, http.StatusServiceUnavailable:
		return true
	case http.StatusInternalServerError:
		return strings.Contains(Reason(err), "active cluster node not found")
	}
	return false
}

// IsNotFound reports whether there is nothing at a path. A path that no secrets engine serves is another error.
func IsNotFound(err error) bool {
	var e *ResponseError
	return errors.As(err, &e) && e.StatusCode == http.StatusNotFound && e.Errors == ""
}

// TurnedAway reports whether a server runs, but its listener does not admit this client: it requires a client
// certificate, or a proxy that sends the PROXY protocol or X-Forwarded-For. A server that is stopping can look the same.
func TurnedAway(err error) bool {
	if e, ok := errors.AsType[*ResponseError](err); ok {
		return e.StatusCode == http.StatusBadRequest && strings.Contains(e.Errors, "x-forwarded-for")
	}
	if e, ok := errors.AsType[*net.OpError](err); ok {
		return e.Op != "dial" && !e.Timeout()
	}
	// With TLS 1.3 the refusal follows the handshake, and net/http has no exported error if it precedes the request.
	return errors.Is(err, io.EOF) || err != nil && strings.Contains(err.Error(), "server closed idle connection")
}
