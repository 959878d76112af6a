package redfish

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"github.com/stmcginnis/gofish/schemas"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// The kinds of failure, for [errors.Is]. Only ErrUnreachable and ErrSelfTest can end without an operator's help.
var (
	ErrUnreachable = errors.New("unreachable")
	ErrCertificate = errors.New("its certificate is not trusted")
	ErrLogin       = errors.New("access refused")
	ErrUnsupported = errors.New("not supported")
	ErrLicence     = errors.New("a licence is missing")
	ErrSelfTest    = errors.New("the machine is in its self-test")
)

// refusal is a response with an error status, or a task that has failed.
type refusal struct {
	status int    // 0 for a task
	text   string // the BMC's messages and their IDs
	body   string // the whole response, which is never shown
}

func (r *refusal) Error() string {
	if r.status == 0 {
		return "the task failed: " + r.text
	}
	return strings.TrimSuffix(fmt.Sprintf("HTTP status %d: %s", r.status, r.text), ": ")
}

// refused reports whether the BMC has answered with one of the statuses.
func refused(err error, statuses ...int) bool {
	r, ok := errors.AsType[*refusal](err)
	return ok && slices.Contains(statuses, r.status)
}

// unexplained is like refused, for a refusal that [session.explain] has found no remedy for.
func unexplained(err error, statuses ...int) bool {
	return errors.Unwrap(err) == nil && refused(err, statuses...)
}

// mentions reports whether the BMC's messages contain one of the words, which are in lower case. Vendors agree on
// words more often than on statuses.
func mentions(err error, words ...string) bool {
	r, ok := errors.AsType[*refusal](err)
	return ok && slices.ContainsFunc(words, func(w string) bool { return strings.Contains(strings.ToLower(r.text), w) })
}

// names reports whether a refusal names one of the properties. BMCs do that in a message, in its arguments, among its
// related properties, or in an annotation outside the error.
func names(err error, properties ...string) bool {
	r, ok := errors.AsType[*refusal](err)
	return ok && slices.ContainsFunc(properties, func(p string) bool { return strings.Contains(r.text+r.body, p) })
}

// explain gives the error of a request its kind and its remedy.
func (s *session) explain(err error) error {
	if e, ok := errors.AsType[*schemas.Error](err); ok && e.HTTPReturnedStatusCode != 0 {
		var messages []schemas.Message
		for _, m := range e.ExtendedInfos {
			messages = append(messages, schemas.Message(m))
		}
		if len(messages) == 0 && !strings.HasPrefix(strings.TrimSpace(e.Message), "<") { // not a page of HTML
			messages = append(messages, schemas.Message{Message: e.Message, MessageID: e.Code})
		}
		// Some BMCs quote a password that they reject.
		hide := strings.NewReplacer(string(s.config.Password.Reveal()), "[redacted]")
		for i, m := range messages {
			messages[i].Message = hide.Replace(cmp.Or(m.Message, strings.Join(m.MessageArgs, ", ")))
		}
		return explainRefusal(e.HTTPReturnedStatusCode, messages)
	}
	if e, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return hints.With(fmt.Errorf("%w: %s", ErrCertificate, printable(e.Err.Error())),
			"compare the fingerprint "+Fingerprint(e.UnverifiedCertificates[0])+
				" with the certificate that the BMC's console shows and pin it, or name the CA that issued it")
	}
	e, ok := errors.AsType[*url.Error](err)
	switch {
	case !ok:
		return err
	case errors.Is(e, errMisbehaves):
		return e.Err
	case strings.Contains(e.Err.Error(), "failed to parse certificate"):
		// Some factory certificates have a negative serial number, for example.
		return hints.With(fmt.Errorf("%w: %w", ErrCertificate, e.Err),
			"generate or upload a new certificate in the BMC's web interface")
	case e.Timeout():
		e = &url.Error{Err: fmt.Errorf("no answer within %s", s.config.Timeout)}
	case strings.Contains(e.Err.Error(), "tls: "):
		return hints.With(fmt.Errorf("%w: %w", ErrUnreachable, e.Err),
			"check that this is the BMC's HTTPS port, and that its firmware offers TLS 1.2 with ECDHE, or TLS 1.3")
	}
	return hints.With(fmt.Errorf("%w: %w", ErrUnreachable, e.Err),
		"check the BMC's address, and that this host can reach the management network")
}

func explainRefusal(status int, messages []schemas.Message) error {
	var texts []string
	for _, m := range messages {
		text := m.Message
		if m.MessageID != "" {
			text += " (" + m.MessageID + ")"
		}
		texts = append(texts, strings.TrimSpace(text))
	}
	err := &refusal{status: status, text: printable(strings.Join(texts, "; "))}
	kind := func(kind error, hint string) error { return hints.With(fmt.Errorf("%w: %w", kind, err), hint) }
	switch {
	case mentions(err, "license", "licence"):
		return kind(ErrLicence, "install the vendor's licence for this feature on the BMC, or boot the machine by PXE")
	case mentions(err, "passwordchangerequired"):
		return kind(ErrLogin, "change the initial password in the BMC's web interface")
	case noFreeSession(err):
		return kind(ErrUnreachable, "close unused sessions in the BMC's web interface, or wait until they expire")
	case status == http.StatusUnauthorized || mentions(err, "unauthorizedlogin"):
		return kind(ErrLogin, checkLogin)
	case status == http.StatusForbidden:
		return kind(ErrLogin, "give the user the role Administrator on the BMC, and allow it to use Redfish")
	case mentions(err, "duringsystempost"):
		return kind(ErrSelfTest, "wait until the machine has finished its self-test, or power it off")
	case status == http.StatusServiceUnavailable || status == http.StatusTooManyRequests:
		return kind(ErrUnreachable, "the BMC is busy or starting; try again in a few minutes")
	case status == http.StatusNotFound || status == http.StatusMethodNotAllowed || status == http.StatusNotImplemented:
		return kind(ErrUnsupported, "check that Redfish is enabled on the BMC, and update its firmware")
	}
	return err
}

const checkLogin = "check the user name and the password; the login was tried only once, " +
	"because BMCs lock an account after a few failures"

func unsupported(what, hint string) error {
	return hints.With(fmt.Errorf("%w: %s", ErrUnsupported, what), hint)
}

// printable makes a BMC's text safe for one line of a terminal.
func printable(text string) string {
	text = strings.Join(strings.FieldsFunc(text, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }), " ")
	if runes := []rune(text); len(runes) > 600 {
		return string(runes[:600]) + "…"
	}
	return text
}
