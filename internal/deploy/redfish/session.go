package redfish

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"sync"
	"time"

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

// account is one combination of BMC, user and password.
type account struct {
	sync.Mutex       // held during a login
	refusal    error // once set, the password is not sent again
}

// accounts are shared by the whole process. The machines of one chassis have one account, and a single failed login for
// each of them would lock it.
var accounts sync.Map

// session is a login at a BMC.
type session struct {
	config  Config
	host    string
	client  *http.Client
	account *account
	root    struct {
		Systems, Managers schemas.Link
		Links             struct{ Sessions schemas.Link }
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
	s.client = &http.Client{Timeout: config.Timeout, CheckRedirect: checkRedirect,
		Transport: transport{&http.Transport{TLSClientConfig: trust, DisableKeepAlives: true}, host}}
	root, err := s.send(ctx, http.MethodGet, schemas.DefaultServiceRoot, nil, nil)
	if err != nil {
		return nil, err
	}
	if root.decode(&s.root) != nil || s.root.Systems == "" {
		return nil, errNoRedfish
	}
	key := sha256.Sum256(fmt.Appendf(nil, "%q %q %q", host, config.Username, config.Password.Reveal()))
	shared, _ := accounts.LoadOrStore(key, &account{})
	s.account = shared.(*account)
	return s, s.login(ctx)
}

var errNoRedfish = unsupported("this server offers no Redfish systems",
	"check the address, and that Redfish is enabled on the BMC")

// login creates a session, or falls back to basic authentication at a BMC without sessions.
func (s *session) login(ctx context.Context) (err error) {
	s.account.Lock()
	defer s.account.Unlock()
	if s.account.refusal != nil {
		return s.account.refusal
	}
	defer func() {
		if errors.Is(err, ErrLogin) {
			s.account.refusal = err
		}
	}()
	user, password := s.config.Username, string(s.config.Password.Reveal())
	// An interrupted login would leave a session that nobody can close.
	created, err := s.send(context.WithoutCancel(ctx), http.MethodPost,
		cmp.Or(s.root.Links.Sessions.String(), "/redfish/v1/SessionService/Sessions"),
		map[string]string{"UserName": user, "Password": password}, nil)
	switch {
	case err == nil && created.header.Get("X-Auth-Token") != "":
		var body schemas.Link
		_ = created.decode(&body) // needed only if there is no Location
		s.credentials = map[string]string{"X-Auth-Token": created.header.Get("X-Auth-Token")}
		s.location = cmp.Or(created.header.Get("Location"), body.String())
		return nil
	case err == nil || errors.Is(err, ErrUnsupported):
		basic := map[string]string{
			"Authorization": "Basic " + base64.StdEncoding.EncodeToString([]byte(user+":"+password))}
		if _, err = s.send(ctx, http.MethodGet, s.root.Systems.String(), nil, basic); err == nil {
			s.credentials, s.location = basic, ""
		}
	case unexplained(err, http.StatusBadRequest):
		return hints.With(fmt.Errorf("%w: %w", ErrLogin, err), checkLogin)
	}
	return err
}

// close logs out. BMCs allow only a few sessions, and keep an abandoned one for up to half an hour.
func (s *session) close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	credentials := s.credentials
	if s.credentials = nil; credentials == nil || s.location == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	_, err := s.send(ctx, http.MethodDelete, s.location, nil, credentials)
	if refused(err, http.StatusUnauthorized, http.StatusNotFound) {
		return nil // the session has expired
	}
	return err
}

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

// sendPatiently sends a request with the credentials, and repeats it while the BMC responds that it is busy.
func (s *session) sendPatiently(ctx context.Context, method, path string, body any, etag string) (r response, err error) {
	headers := maps.Clone(s.credentials)
	if etag != "" {
		headers["If-Match"] = etag
	}
	for range backoff(s.config.Timeout).Attempts(ctx) {
		r, err = s.send(ctx, method, path, body, headers)
		if !refused(err, http.StatusServiceUnavailable, http.StatusTooManyRequests) {
			return r, err
		}
	}
	return response{}, cmp.Or(context.Cause(ctx), err)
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
	return response{}, s.explain(schemas.ConstructError(r.StatusCode, content))
}

// newRequest uses only the path of a link that is a complete URL, because BMCs behind address translation name
// themselves wrongly.
func (s *session) newRequest(ctx context.Context, method, link string, body any) (*http.Request, error) {
	target, err := url.Parse(link)
	if err != nil || len(target.Path) == 0 || target.Path[0] != '/' {
		return nil, fmt.Errorf("%w: %q is not a link", errMisbehaves, printable(link))
	}
	header := http.Header{"Accept": {"application/json"}, "User-Agent": {"strongroom"}}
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
