package download

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/proxy"
	"github.com/strongroom/strongroom/internal/base/wait"
)

// This file decides which failures of a download are tried again, and what their advice is.

const (
	// patient is the number of attempts for what usually passes. Their pauses take half a minute.
	patient = 6
	// brief is the number of attempts without any connection, which rarely comes back so soon.
	brief = 2
	// longestWait is the longest pause that a server may ask for.
	longestWait = time.Minute
)

// timer makes the pauses. Tests change it.
var timer = time.After

var (
	errNotFound = errors.New("404 Not Found")
	errStalled  = errors.New("the server sends nothing")
)

// refused is a response that we do not accept, however often it comes.
type refused struct{ error }

// TransferError is the failure of the network, a proxy or a server. It says nothing about the version that was asked for,
// and its hint is true for every caller.
type TransferError struct{ error }

func (e TransferError) Unwrap() error { return e.error }

// complete makes attempts until one succeeds, or until no further one is worthwhile.
func (t *transfer) complete(ctx context.Context) error {
	var last diagnosis
	var err error
	var failures int
	var furthest int64
	after := func(pause time.Duration) <-chan time.Time { return timer(max(pause, last.wait)) }
	for range wait.Backoff(time.Second, 16*time.Second, 2).WithTimer(after).Attempts(ctx) {
		err = t.attempt(ctx)
		if err == nil {
			return nil
		}
		if t.resumes && t.written > furthest {
			furthest = t.written
			failures = 0
		}
		failures++
		last = diagnose(err)
		if failures >= last.attempts {
			break
		}
	}
	what := "cannot download " + t.address + t.throughProxy(err)
	if failures > 1 {
		what += fmt.Sprintf(" in %d attempts", failures)
	}
	if ctx.Err() != nil && !errors.Is(err, ctx.Err()) {
		err = fmt.Errorf("%w, and then: %w", err, ctx.Err())
	}
	err = hints.With(fmt.Errorf("%s: %w", what, err), last.hint)
	if last.concernsFile {
		return err
	}
	return TransferError{err}
}

// throughProxy names the proxy for the errors that the transport has not seen. A proxy that inspects TLS can send a status
// of its own, and any proxy can cut a response.
func (t *transfer) throughProxy(err error) string {
	target, invalid := url.Parse(t.address)
	if invalid != nil || proxy.IsNamedIn(err) {
		return ""
	}
	through, _ := proxy.FromEnvironmentFor(target) // err says so if it is invalid.
	if through == nil {
		return ""
	}
	return " through the proxy " + through.Host
}

// diagnosis says what to do about a failure.
type diagnosis struct {
	attempts int           // in all
	wait     time.Duration // the least pause before the next one
	hint     string        // empty if the error has its own
	// concernsFile means that the transfer has worked, and that the file is missing, unacceptable or cannot be stored.
	concernsFile bool
}

func diagnose(err error) diagnosis {
	const again = "run the command again later; if that does not help, use a mirror"
	status, _ := errors.AsType[*statusError](err)
	refusal, _ := errors.AsType[*proxy.RefusalError](err)
	network, _ := errors.AsType[*net.OpError](err)
	switch {
	case status != nil:
		return status.diagnose(again)
	case refusal != nil && (refusal.HasTried() || refusal.Status == http.StatusTooManyRequests):
		return diagnosis{attempts: patient}
	case refusal != nil, errors.Is(err, proxy.ErrInvalid), errors.Is(err, context.Canceled):
		return diagnosis{attempts: 1}
	case errors.As(err, new(refused)), errors.As(err, new(*fs.PathError)):
		return diagnosis{attempts: 1, concernsFile: true}
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return diagnosis{attempts: 1,
			hint: "if a proxy inspects TLS, add its CA to those of this computer; for a mirror with a private CA, set mirror_ca"}
	case errors.As(err, new(*tls.CertificateVerificationError)), errors.Is(err, http.ErrSchemeMismatch):
		return diagnosis{attempts: 1, hint: "check this computer's clock, and the URL of any mirror"}
	case network != nil && network.Op == "proxyconnect":
		return diagnosis{attempts: brief, hint: "check the proxy's host and port in HTTPS_PROXY"}
	case network != nil && network.Op == "dial":
		return diagnosis{attempts: brief, hint: "check this computer's network; if it requires a proxy, set HTTPS_PROXY"}
	}
	return diagnosis{attempts: patient, hint: again}
}

// statusError is a response without the file.
type statusError struct {
	code      int
	status    string
	isLimited bool          // by a rate limit
	wait      time.Duration // that the server asks for
}

func newStatusError(response *http.Response) *statusError {
	// GitHub's API answers with 403 or 429, and with either of these headers.
	isExhausted := response.Header.Get("X-Ratelimit-Remaining") == "0"
	retryAfter := response.Header.Get("Retry-After")
	e := &statusError{code: response.StatusCode, status: response.Status}
	e.isLimited = e.code == http.StatusTooManyRequests || e.code == http.StatusForbidden && (isExhausted || retryAfter != "")
	if seconds, err := strconv.ParseInt(retryAfter, 10, 32); err == nil {
		e.wait = time.Duration(seconds) * time.Second
	} else if date, err := http.ParseTime(retryAfter); err == nil {
		e.wait = time.Until(date)
	} else if reset, err := strconv.ParseInt(response.Header.Get("X-Ratelimit-Reset"), 10, 64); err == nil && isExhausted {
		e.wait = time.Until(time.Unix(reset, 0))
	}
	return e
}

func (e *statusError) Error() string { return e.status }

func (e *statusError) Is(target error) bool {
	return target == errNotFound && e.code == http.StatusNotFound
}

func (e *statusError) diagnose(again string) diagnosis {
	const limited = "the server limits the requests of your network's address; "
	mayPass := e.isLimited || e.code == http.StatusRequestTimeout || e.code >= http.StatusInternalServerError
	if e.wait > longestWait {
		again = fmt.Sprintf("run the command again in %.0f minutes, or use a mirror", (e.wait + time.Minute/2).Minutes())
	}
	if e.isLimited {
		again = limited + again
	}
	switch {
	case e.code == http.StatusNotFound:
		return diagnosis{attempts: 1, concernsFile: true}
	case !mayPass:
		return diagnosis{attempts: 1, hint: "check the URL and the credentials of any mirror, and that your network allows this download"}
	case e.wait > longestWait:
		return diagnosis{attempts: 1, hint: again}
	}
	return diagnosis{attempts: patient, wait: e.wait, hint: again}
}
