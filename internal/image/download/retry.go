package download

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"net"
	"net/http"
	"net/url"
	"time"

	"github.com/hashicorp/go-retryablehttp"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/proxy"
)

// This file decides which failures of a download are tried again, and what their advice is.

const (
	// patient is the number of attempts for what usually passes. Their pauses take half a minute.
	patient = 6
	// brief is the number of attempts without any connection, which rarely comes back so soon.
	brief = 2
	// longestWait limits the pause that a server asks for.
	longestWait = time.Minute
)

// backoff returns the pause before an attempt. Tests change it.
var backoff = func(shortest, longest time.Duration, attempt int, response *http.Response) time.Duration {
	return min(retryablehttp.DefaultBackoff(shortest, longest, attempt, response), longestWait)
}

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
	request, err := retryablehttp.NewRequestWithContext(ctx, http.MethodGet, t.address, nil)
	if err != nil {
		return err
	}
	request.URL.User = t.user
	request.SetResponseHandler(t.receive)
	retrying := &retryablehttp.Client{
		HTTPClient: t.http, RetryMax: math.MaxInt, CheckRetry: t.mayRetry, PrepareRetry: t.askForRest,
		RetryWaitMin: time.Second, RetryWaitMax: 16 * time.Second, Backoff: backoff,
		ErrorHandler: retryablehttp.PassthroughErrorHandler,
	}
	if _, err := retrying.Do(request); err != nil {
		return t.explain(err)
	}
	return nil
}

// mayRetry counts only the failures since the file has last grown.
func (t *transfer) mayRetry(ctx context.Context, _ *http.Response, err error) (bool, error) {
	if err == nil || ctx.Err() != nil {
		return false, nil
	}
	if t.resumes && t.written > t.furthest {
		t.furthest = t.written
		t.failures = 0
	}
	t.failures++
	return t.failures < diagnose(err).attempts, nil
}

func (t *transfer) explain(err error) error {
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		err = wrapped.Err // It would repeat the address.
	}
	last := diagnose(err)
	what := "cannot download " + t.address + t.throughProxy(err)
	if t.failures > 1 {
		what += fmt.Sprintf(" in %d attempts", t.failures)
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
	attempts int    // in all
	hint     string // empty if the error has its own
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
	isLimited bool // by a rate limit
}

func newStatusError(response *http.Response) *statusError {
	// GitHub's API answers with 403 or 429, and with either of these headers.
	namesLimit := response.Header.Get("X-Ratelimit-Remaining") == "0" || response.Header.Get("Retry-After") != ""
	code := response.StatusCode
	return &statusError{code, response.Status, code == http.StatusTooManyRequests || code == http.StatusForbidden && namesLimit}
}

func (e *statusError) Error() string { return e.status }

func (e *statusError) Is(target error) bool {
	return target == errNotFound && e.code == http.StatusNotFound
}

func (e *statusError) diagnose(again string) diagnosis {
	switch {
	case e.code == http.StatusNotFound:
		return diagnosis{attempts: 1, concernsFile: true}
	case e.isLimited:
		return diagnosis{attempts: patient, hint: "the server limits the requests of your network's address; " + again}
	case e.code == http.StatusRequestTimeout, e.code >= http.StatusInternalServerError:
		return diagnosis{attempts: patient, hint: again}
	}
	return diagnosis{attempts: 1, hint: "check the URL and the credentials of any mirror, and that your network allows this download"}
}
