package redfish

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"sync"

	"github.com/stmcginnis/gofish/schemas"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// largestResponse is far above the 40 KB of a large system resource.
const largestResponse = 4 << 20

var errMisbehaves = errors.New("invalid response")

// transport keeps requests, and thus credentials, on one host, whatever links and redirects the BMC returns.
type transport struct {
	*http.Transport
	host string
}

func (t transport) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Scheme != "https" || canonicalHost(r.URL) != t.host {
		return nil, fmt.Errorf("%w: it refers to another server, %s://%s", errMisbehaves, r.URL.Scheme, r.URL.Host)
	}
	response, err := t.Transport.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, largestResponse+1))
	if err != nil {
		return nil, err
	}
	if len(body) > largestResponse {
		return nil, fmt.Errorf("%w: it is larger than %d MiB", errMisbehaves, largestResponse>>20)
	}
	response.Body = io.NopCloser(bytes.NewReader(body))
	return response, nil
}

// checkRedirect does not let a redirect turn a change into a GET, which would appear to succeed.
func checkRedirect(r *http.Request, via []*http.Request) error {
	if len(via) > 3 || r.Method != via[0].Method {
		return http.ErrUseLastResponse
	}
	return nil
}

// session is a login at a BMC.
type session struct {
	config  Config
	host    string
	client  *http.Client
	account *account
	root    struct {
		Systems, Managers                              schemas.Link
		AccountService, LicenseService, SessionService schemas.Link
		Links                                          struct{ Sessions schemas.Link }
	}

	mu          sync.Mutex        // held during a request: BMCs cope badly with several at once
	credentials map[string]string // headers; nil after the logout
	location    string            // of the session; empty with basic authentication
}

func openSession(ctx context.Context, config Config, host string) (*session, error) {
	if config.Username == "" || config.Password == nil || len(config.Password.Reveal()) == 0 {
		return nil, hints.With(errors.New("no user name or no password"), "set both for the machine's BMC")
	}
	trust, err := config.tls()
	if err != nil {
		return nil, err
	}
	s := &session{config: config, host: host}
	// Each request has its own connection, because BMCs drop idle ones without notice. No proxy is used.
	var sender http.RoundTripper = transport{
		// Compression makes some BMCs weaken their ETags.
		&http.Transport{TLSClientConfig: trust, DisableKeepAlives: true, DisableCompression: true}, host}
	if config.Wrap != nil {
		sender = config.Wrap(sender)
	}
	s.client = &http.Client{Timeout: config.Timeout, CheckRedirect: checkRedirect, Transport: sender}
	s.account = accountOf(host, config)
	err = s.readRoot(ctx)
	rootNeedsLogin := errors.Is(err, ErrLogin)
	if err != nil && !rootNeedsLogin {
		return nil, err
	}
	if err := s.login(ctx); err != nil {
		return nil, err
	}
	if rootNeedsLogin {
		if err := s.readRoot(ctx); err != nil {
			_ = s.close()
			return nil, err
		}
	}
	return s, nil
}

func (s *session) readRoot(ctx context.Context) error {
	root, err := s.sendPatiently(ctx, http.MethodGet, schemas.DefaultServiceRoot, nil, "")
	if err != nil {
		return err
	}
	if root.decode(&s.root) != nil || s.root.Systems == "" {
		return errNoRedfish
	}
	return nil
}

var errNoRedfish = unsupported("this server offers no Redfish systems",
	"check the address, and that Redfish is enabled on the BMC")

// request sends a request with the credentials. It logs in again if the session has expired, and waits for a busy BMC.
func (s *session) request(ctx context.Context, method, path string, body any, etag string) (response, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.credentials == nil {
		return response{}, errors.New("the session is closed")
	}
	// With basic authentication, each request is a login.
	basic := s.credentials["Authorization"] != ""
	if basic {
		s.account.Lock()
		defer s.account.Unlock()
		if s.account.refusal != nil {
			return response{}, s.account.refusal
		}
	}
	r, err := s.sendPatiently(ctx, method, path, body, etag)
	if !refused(err, http.StatusUnauthorized) {
		return r, err
	}
	if basic {
		s.account.refusal = err
		return response{}, err
	}
	if err := s.login(ctx); err != nil {
		return response{}, err
	}
	return s.sendPatiently(ctx, method, path, body, etag)
}

// sendPatiently sends a request with the credentials, and repeats it while the BMC responds that it is busy. Reads,
// and changes of properties to absolute values, are repeated after any passing error. Actions need [act] for that.
func (s *session) sendPatiently(ctx context.Context, method, path string, body any, etag string) (r response, err error) {
	headers := maps.Clone(s.credentials)
	if etag != "" {
		headers["If-Match"] = etag
	}
	repeatable := busy
	if method != http.MethodPost {
		repeatable = busyOrPassing
	}
	err = repeat(ctx, s.config.Patience, repeatable, func() error {
		if method != http.MethodGet && !mayChange(ctx) {
			return hints.With(ErrLate, "restart the BMC if it stays this slow or busy")
		}
		r, err = s.send(ctx, method, path, body, headers)
		return err
	})
	return r, err
}

// response is a successful response.
type response struct {
	status int
	header http.Header
	body   []byte
}

// decode leaves out properties of an unexpected type, so that one odd value does not make a BMC unusable.
func (r response) decode(into any) error {
	err := json.Unmarshal(r.body, into)
	if e, ok := errors.AsType[*json.UnmarshalTypeError](err); err == nil || ok && e.Field != "" {
		return nil
	}
	return fmt.Errorf("%w: it is not a JSON object", errMisbehaves)
}

// send makes one request.
func (s *session) send(ctx context.Context, method, link string, body any, headers map[string]string) (response, error) {
	request, err := s.newRequest(ctx, method, link, body)
	if err != nil {
		return response{}, err
	}
	for name, value := range headers {
		request.Header.Set(name, value)
	}
	r, err := s.client.Do(request)
	if err != nil && ctx.Err() != nil {
		return response{}, context.Cause(ctx)
	}
	if err != nil {
		return response{}, s.explain(err)
	}
	defer r.Body.Close()
	content, err := io.ReadAll(r.Body) // the transport has it in memory
	if err != nil {
		return response{}, err
	}
	switch r.StatusCode {
	case http.StatusOK, http.StatusCreated, http.StatusAccepted, http.StatusNoContent:
		return response{r.StatusCode, r.Header, content}, nil
	}
	err = s.explain(schemas.ConstructError(r.StatusCode, content))
	if refusal, ok := errors.AsType[*refusal](err); ok {
		refusal.body = string(content)
	}
	return response{}, err
}

// newRequest uses only the path of a link that is a complete URL, because BMCs behind address translation name
// themselves wrongly.
func (s *session) newRequest(ctx context.Context, method, link string, body any) (*http.Request, error) {
	target, err := url.Parse(link)
	if err != nil || len(target.Path) == 0 || target.Path[0] != '/' {
		return nil, fmt.Errorf("%w: %q is not a link", errMisbehaves, printable(link))
	}
	header := http.Header{"Accept": {"application/json"}, "User-Agent": {"strongroom"}, "OData-Version": {"4.0"}}
	var payload []byte
	if body != nil {
		payload, err = json.Marshal(body)
		if err != nil {
			return nil, err
		}
		header.Set("Content-Type", "application/json")
	}
	request, err := http.NewRequestWithContext(ctx, method, "https://"+s.host+target.RequestURI(), bytes.NewReader(payload))
	if err != nil {
		return nil, err
	}
	request.Header = header
	return request, nil
}
