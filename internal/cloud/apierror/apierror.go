// Package apierror describes the errors of the providers' APIs on one line, with a hint. The errors of their SDKs name
// the request, but not what a person has to change, and some are pages long.
package apierror

import (
	"crypto/tls"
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
	err := errors.New(text)
	switch {
	case hint != "":
	case r.Denied, r.Status == http.StatusForbidden:
		hint = denied
		err = denial{err}
	case r.Status == http.StatusUnauthorized: // The credentials may only have expired.
		hint = denied
	case r.Status == http.StatusNotFound:
		hint = missing
		err = absence{err}
	}
	return hints.With(err, hint)
}

type denial struct{ error }

// IsDenied reports whether an API has refused a request for lack of a permission, so that a second attempt would fail too.
func IsDenied(err error) bool { return errors.As(err, new(denial)) }

type absence struct{ error }

// IsNotFound reports whether an API has answered that something does not exist.
func IsNotFound(err error) bool { return errors.As(err, new(absence)) }

// Unanswered describes an error without a response. It blames the node's firewall, unless the error has a better hint. It
// returns nil for nil.
func Unanswered(err error) error {
	request, ok := errors.AsType[*url.Error](err)
	if !ok {
		return err
	}
	err = request.Err
	if hints.Of(err) != "" {
		return err
	}
	if errors.As(err, new(*tls.CertificateVerificationError)) {
		return hints.With(err, "check the endpoint, this node's clock, and that the image contains the CA of the server")
	}
	if request.Timeout() {
		err = errors.New("request timed out")
	}
	u, invalid := url.Parse(request.URL)
	if invalid != nil {
		return err
	}
	return hints.With(err, "check that firewall.egress in node.hcl admits "+u.Host)
}

// oneLine makes a service's text safe and short enough for a log.
func oneLine(text string) string {
	text = strings.Join(strings.FieldsFunc(text, func(r rune) bool { return unicode.IsSpace(r) || !unicode.IsPrint(r) }), " ")
	if runes := []rune(text); len(runes) > 200 {
		return string(runes[:200]) + "…"
	}
	return text
}
