// Package apierror describes the errors of the providers' APIs on one line, with a hint. The errors of their SDKs name
// the request, but not what a person has to change, and some are pages long.
package apierror

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"unicode"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// Response is an error response of an API.
type Response struct {
	Status        int
	Code, Message string
	Denied        bool   // a permission is missing, whatever the status says
	Hint          string // for a cause that the provider knows better than the caller
}

// Describe returns the response as an error. denied and missing are the hints for a missing permission and for an
// object that does not exist.
func (r Response) Describe(denied, missing string) error {
	text := fmt.Sprintf("HTTP status %d", r.Status)
	for _, more := range []string{oneLine(r.Code), oneLine(r.Message)} {
		if more != "" {
			text += ": " + more
		}
	}
	hint := r.Hint
	switch {
	case hint != "":
	case r.Denied, r.Status == http.StatusUnauthorized, r.Status == http.StatusForbidden:
		hint = denied
	case r.Status == http.StatusNotFound:
		hint = missing
	}
	return hints.With(errors.New(text), hint)
}

// Unanswered describes an error without a response. It returns nil for nil.
func Unanswered(err error) error {
	var request *url.Error
	if errors.As(err, &request) {
		err = request.Err
		if request.Timeout() {
			err = errors.New("request timed out")
		}
		if u, parseErr := url.Parse(request.URL); parseErr == nil {
			err = hints.With(err, "check that firewall.egress in node.hcl admits "+u.Host)
		}
		return err
	}
	return err
}

// oneLine makes a service's text safe and short enough for a log.
func oneLine(text string) string {
	text = strings.Join(strings.FieldsFunc(text, func(r rune) bool { return unicode.IsSpace(r) || !unicode.IsPrint(r) }), " ")
	if runes := []rune(text); len(runes) > 200 {
		return string(runes[:200]) + "…"
	}
	return text
}
