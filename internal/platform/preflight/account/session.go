package account

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"time"

	"github.com/hashicorp/go-retryablehttp"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/proxy"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/cloud/apierror"
	"github.com/strongroom/strongroom/internal/platform/preflight"
)

const (
	largestAnswer = 32 << 20
	// MostPages limits the pages of a list.
	MostPages = 200
)

// ErrEndlessList is the error for a list with more than [MostPages] pages.
var ErrEndlessList = errors.New("the list has too many pages")

// Session is a checker's only way to the cloud's APIs, and collects its findings. It is not safe for concurrent use.
type Session struct {
	preflight.Report
	Scope
	// Header is added to the requests of [Session.JSON].
	Header http.Header
	// Further, Store and CreatesStore are those of the [Options].
	Further      []string
	Store        string
	CreatesStore bool

	nodesUseProxy bool

	harmless  func(*http.Request, []byte) bool
	recording *preflight.Recording
	sender    *http.Client
	retrying  http.RoundTripper
}

func newSession(c Cloud, scope Scope, recording *preflight.Recording) *Session {
	client := retryablehttp.NewClient()
	proxy.UseEnvironment(client.HTTPClient.Transport.(*http.Transport))
	client.Logger = nil
	client.RetryMax = 3
	client.RetryWaitMin = 200 * time.Millisecond
	client.CheckRetry = apierror.Retry
	client.ErrorHandler = retryablehttp.PassthroughErrorHandler
	client.HTTPClient.Timeout = time.Minute
	// A redirected request would not pass the guard again.
	client.HTTPClient.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return &Session{
		Scope: scope, Header: http.Header{}, harmless: c.Harmless, recording: recording,
		sender: client.HTTPClient, retrying: &retryablehttp.RoundTripper{Client: client},
	}
}

// UseTransport makes the connections with the transport of an SDK, which may trust further CAs.
func (s *Session) UseTransport(t http.RoundTripper) { s.sender.Transport = t }

// Summary records only the result of look and none of its requests, and a replay does not call look. It is for logins,
// and for lists that are large or describe the account's other machines.
func Summary[T any](s *Session, name string, look func() (T, error)) (T, error) {
	recording := s.recording
	s.recording = nil
	defer func() { s.recording = recording }()
	return preflight.Observe(recording, name, look)
}

// Send sends a harmless request, and returns the status and the body of the answer.
func (s *Session) Send(r *http.Request) (int, []byte, error) {
	response, err := preflight.ReadOnly(s.recording.Transport(s.retrying), s.harmless).RoundTrip(r)
	if errors.Is(err, preflight.ErrNotReadOnly) || errors.Is(err, preflight.ErrNotRecorded) {
		return 0, nil, hints.With(err, "report this as a bug, unless you are replaying the file of another release")
	}
	if err != nil {
		return 0, nil, hints.With(fmt.Errorf("%s: %w", r.URL.Host, err),
			"check this machine's DNS, firewall, trusted CAs and HTTPS_PROXY, or raise --timeout")
	}
	defer response.Body.Close()
	body, err := text.ReadAll(response.Body, largestAnswer)
	return response.StatusCode, body, err
}

// JSON posts the input to an API, or sends a GET if the input is nil, and decodes the answer.
func (s *Session) JSON(ctx context.Context, address string, input, output any) error {
	method := http.MethodGet
	var content bytes.Buffer
	if input != nil {
		method = http.MethodPost
		if err := json.NewEncoder(&content).Encode(input); err != nil {
			return err
		}
	}
	r, err := http.NewRequestWithContext(ctx, method, address, &content)
	if err != nil {
		return err
	}
	maps.Copy(r.Header, s.Header)
	r.Header.Set("Content-Type", "application/json")
	status, body, err := s.Send(r)
	if err != nil {
		return err
	}
	if status != http.StatusOK {
		var answer struct {
			Error struct{ Code, Message string }
		}
		_ = json.Unmarshal(body, &answer) // a numeric code only repeats the status
		return &Refusal{Status: status, Code: answer.Error.Code, Message: answer.Error.Message}
	}
	if err := json.Unmarshal(body, output); err != nil {
		return fmt.Errorf("read the answer of %s: %w", r.URL.Host, err)
	}
	return nil
}

// Reach records whether this machine gets any answer from each endpoint. It sends no credentials.
func (s *Session) Reach(ctx context.Context, endpoints ...string) {
	unreachable := false
	for _, endpoint := range endpoints {
		if err := s.reach(ctx, endpoint); err != nil {
			unreachable = true
			s.FailsInTime(ctx, "endpoints", err, "")
		}
	}
	if !unreachable {
		s.Pass("endpoints", "this machine reaches all %d", len(endpoints))
	}
}

func (s *Session) reach(ctx context.Context, endpoint string) error {
	ctx, cancel := context.WithTimeout(ctx, 15*time.Second)
	defer cancel()
	address, err := url.Parse(endpoint)
	if err != nil {
		return err
	}
	r := &http.Request{Method: http.MethodHead, URL: address, Header: http.Header{}}
	_, _, err = s.Send(r.WithContext(ctx))
	return err
}
