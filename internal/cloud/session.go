package cloud

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/netip"
	"net/url"
	"slices"

	"github.com/strongroom/strongroom/internal/base/fetch"
	"github.com/strongroom/strongroom/internal/base/hints"
)

// Metadata sends requests to the metadata service of this instance. [Machine] implements it.
type Metadata interface {
	// GetMetadata sends one request. content is nil unless status is 200.
	GetMetadata(ctx context.Context, s *MetadataService, path string, limit int64) (status int, content []byte, err error)
	// PostMetadata posts a JSON document, once.
	PostMetadata(ctx context.Context, s *MetadataService, path string, document []byte) (status int, err error)
}

// GetMetadata implements [Metadata]. It fails if the machine is not an instance of the service's platform, or if the
// image's firewall does not allow the service.
func (m *Machine) GetMetadata(ctx context.Context, s *MetadataService, path string, limit int64) (int, []byte, error) {
	resp, err := m.request(s, func(c *session) (fetch.Response, error) { return explained(c.get(ctx, path, limit)) })
	return resp.Status, resp.Body, err
}

// PostMetadata implements [Metadata], and fails like [Machine.GetMetadata].
func (m *Machine) PostMetadata(ctx context.Context, s *MetadataService, path string, document []byte) (int, error) {
	resp, err := m.request(s, func(c *session) (fetch.Response, error) {
		r := fetch.Request{Method: http.MethodPost, Body: document, Limit: 64 << 10}
		return explained(c.do(ctx, c.endpoints[0], path, http.Header{"Content-Type": {"application/json"}}, r))
	})
	return resp.Status, err
}

func explained(resp fetch.Response, err error) (fetch.Response, error) {
	switch {
	case errors.Is(err, errDisabled):
		err = hints.With(errors.New("the metadata service is disabled for this instance"),
			"enable it: the instance gets its credentials there")
	case err != nil:
		err = fmt.Errorf("metadata service: %w", err)
	}
	return resp, err
}

var errBlocked = errors.New("the image's firewall does not allow the metadata service")

// request calls send with the machine's session, unless the machine must not use the service.
func (m *Machine) request(s *MetadataService, send func(*session) (fetch.Response, error)) (fetch.Response, error) {
	if !s.Detect(m) {
		return fetch.Response{}, fmt.Errorf("according to its firmware, this machine is not an instance of %s", s.Platform)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if c := m.sessions[s]; c != nil {
		return send(c)
	}
	c := &session{service: s, fetcher: m.Fetcher}
	for _, text := range s.Endpoints {
		a := netip.MustParseAddr(text)
		if slices.ContainsFunc(m.MetadataEgress, func(p netip.Prefix) bool { return p.Contains(a) }) {
			c.endpoints = append(c.endpoints, a)
		}
	}
	if len(c.endpoints) == 0 {
		m.Log.Info("metadata service skipped: the image's parameter metadata_egress does not allow it",
			"platform", s.Platform)
		return fetch.Response{}, hints.With(errBlocked, "bake the image with the parameter metadata_egress")
	}
	if m.sessions == nil {
		m.sessions = map[*MetadataService]*session{}
	}
	m.sessions[s] = c
	return send(c)
}

// session is what a machine remembers between its requests to a metadata service.
type session struct {
	service   *MetadataService
	fetcher   fetch.Fetcher
	endpoints []netip.Addr // those that the firewall allows, and later the one that has responded
	token     string
}

// get tries each endpoint until one responds.
func (c *session) get(ctx context.Context, path string, limit int64) (fetch.Response, error) {
	var errs []error
	for _, endpoint := range c.endpoints {
		resp, err := c.getFrom(ctx, endpoint, path, fetch.Request{Method: http.MethodGet, Limit: limit})
		if !fetch.IsTemporary(err) {
			c.endpoints = []netip.Addr{endpoint}
			return resp, err
		}
		errs = append(errs, err)
	}
	return fetch.Response{}, fetch.Temporary(errors.Join(errs...))
}

// getFrom renews an expired token once.
func (c *session) getFrom(ctx context.Context, at netip.Addr, path string, r fetch.Request) (fetch.Response, error) {
	if c.service.Token == nil {
		return c.do(ctx, at, path, nil, r)
	}
	for renew := c.token == ""; ; renew = true {
		if renew {
			if err := c.newToken(ctx, at); err != nil {
				return fetch.Response{}, err
			}
		}
		resp, err := c.do(ctx, at, path, http.Header{c.service.Token.Field: {c.token}}, r)
		if err != nil || resp.Status != http.StatusUnauthorized || renew {
			return resp, err
		}
	}
}

func (c *session) newToken(ctx context.Context, at netip.Addr) error {
	token := c.service.Token
	resp, err := c.do(ctx, at, token.Path, token.Request, fetch.Request{Method: http.MethodPut, Limit: 4 << 10})
	switch {
	case err != nil:
		return err
	case resp.Status == http.StatusForbidden:
		return errDisabled
	case resp.Status != http.StatusOK:
		return fmt.Errorf("cannot get a session token: %w", resp.Err())
	}
	c.token = string(resp.Body)
	return nil
}

// do completes a request with its destination and the service's header, and sends it.
func (c *session) do(
	ctx context.Context, at netip.Addr, path string, header http.Header, r fetch.Request,
) (_ fetch.Response, err error) {
	address := at.String()
	if at.Is6() {
		address = "[" + address + "]"
	}
	if r.URL, err = url.Parse("http://" + address + path); err != nil {
		return fetch.Response{}, err
	}
	s := c.service
	r.Host, r.Addresses, r.Header = s.Host, []netip.Addr{at}, http.Header{}
	maps.Copy(r.Header, s.Header)
	maps.Copy(r.Header, header)
	resp, err := c.fetcher.Do(ctx, r)
	answered := err == nil && (resp.Status == http.StatusOK || resp.Status == http.StatusNotFound)
	if answered && s.Echo != "" && resp.Header.Get(s.Echo) != s.Header.Get(s.Echo) {
		return fetch.Response{}, fmt.Errorf("the server at %s is not the metadata service: missing header %s", address, s.Echo)
	}
	return resp, err
}
