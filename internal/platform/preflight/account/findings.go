package account

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"strings"

	"github.com/strongroom/strongroom/internal/base/names"
)

// Refusal is an error response of an API.
type Refusal struct {
	Status        int
	Code, Message string
}

// Error keeps a long message, because the clouds name the missing permission at its end.
func (r *Refusal) Error() string {
	text := fmt.Sprintf("HTTP status %d", r.Status)
	for _, part := range []string{r.Code, r.Message} {
		if part != "" {
			text += fmt.Sprintf(": %.600s", part)
		}
	}
	return text
}

// ErrorHint is for package hints.
func (r *Refusal) ErrorHint() string {
	if r.Status >= http.StatusInternalServerError || r.Status == http.StatusTooManyRequests {
		return "the service is failing or busy, so run the check again later"
	}
	return ""
}

// HasCode reports whether an API has answered with an error code.
func HasCode(err error, code string) bool {
	r, ok := errors.AsType[*Refusal](err)
	return ok && r.Code == code
}

// NotFound reports whether an API has answered that something does not exist.
func NotFound(err error) bool {
	r, ok := errors.AsType[*Refusal](err)
	return ok && (r.Status == http.StatusNotFound || strings.HasSuffix(r.Code, ".NotFound") || strings.HasSuffix(r.Code, ".Malformed"))
}

// ReadError records a check whose request has failed, with the permission that the request needs.
func (s *Session) ReadError(check string, err error, permission string) {
	s.Unknown(check, err, "run the check again, with a login that has "+permission)
}

// Lookup reports whether the thing that a variable names was read. If it was not, Lookup records why.
func (s *Session) Lookup(check string, err error, variable, permission string) bool {
	switch {
	case NotFound(err):
		s.Fail(check, err, "correct the variable "+variable)
	case err != nil:
		s.ReadError(check, err, permission)
	}
	return err == nil
}

// FailsInTime records a failure, unless the time limit or an interruption may have caused it.
func (s *Session) FailsInTime(ctx context.Context, check string, err error, remedy string) {
	// A replay has no time limit, and must come to the same outcome.
	ended, _ := Summary(s, "time is up", func() (bool, error) { return ctx.Err() != nil, nil })
	if ended {
		s.Unknown(check, err, "run the check again, with a longer --timeout")
		return
	}
	s.Fail(check, err, remedy)
}

// NoRoute records that the nodes have no route to the APIs, which is a failure unless they use a proxy.
func (s *Session) NoRoute(check string, cause error, remedy string) {
	if s.nodesUseProxy {
		s.Unknown(check, cause, "make sure that the proxy in extra_config reaches the APIs")
		return
	}
	s.Fail(check, cause, remedy)
}

// CheckQuota records whether a limit leaves room for what is needed.
func (s *Session) CheckQuota(check string, needed, free int, remedy string) {
	if needed > free {
		s.Fail(check, fmt.Errorf("%d needed, but only %d free", needed, max(free, 0)), remedy)
		return
	}
	s.Pass(check, "%d needed, %d free", needed, free)
}

// CheckZone records whether the DNS zone of the variable dns_record exists, and can contain the cluster's name. The error
// is that of the request for the zone's domain.
func (s *Session) CheckZone(hostname, domain string, err error, permission string) {
	const check = "DNS zone"
	if !s.Lookup(check, err, "dns_record", permission) {
		return
	}
	domain = strings.TrimSuffix(domain, ".")
	if !names.InDomains(hostname, []string{domain}) {
		s.Fail(check, fmt.Errorf("%s does not lie in the zone's domain %s", hostname, domain), "correct the variable dns_record")
		return
	}
	s.Pass(check, "%s lies in %s", hostname, domain)
}

// Addresses returns the number of addresses in an IPv4 network, and 0 for anything else.
func Addresses(network string) int {
	prefix, err := netip.ParsePrefix(network)
	if err != nil || !prefix.Addr().Is4() {
		return 0
	}
	return 1 << (32 - prefix.Bits())
}
