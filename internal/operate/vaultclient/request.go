package vaultclient

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cluster/failover"
	"github.com/strongroom/strongroom/internal/vault"
)

type request struct {
	method    string
	path      string // below /v1/, with the query
	body      any
	anonymous bool
}

// send returns the body of a successful response. Any other response is a [vault.ResponseError].
func (c *Client) send(ctx context.Context, host string, r request) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, c.options.Timeout)
	defer cancel()
	target, err := url.Parse("/v1/" + r.path)
	if err != nil {
		return nil, err
	}
	raw := c.api.NewRequest(r.method, target.Path)
	raw.Params = target.Query()
	if host != ownAddress {
		raw.Host = net.JoinHostPort(host, strconv.Itoa(c.options.MemberPort))
		raw.URL = &url.URL{Scheme: "https", Host: raw.Host, Path: target.Path}
	}
	if r.anonymous {
		raw.ClientToken = ""
	}
	if r.body != nil {
		if err := raw.SetJSONBody(r.body); err != nil {
			return nil, err
		}
	}
	//lint:ignore SA1019 The other methods hide the status of a response, or parse its numbers as text.
	response, err := c.api.RawRequestWithContext(ctx, raw)
	if response != nil {
		defer response.Body.Close()
	}
	if refused, ok := errors.AsType[*api.ResponseError](err); ok {
		reasons := strings.Join(strings.Fields(strings.Join(refused.Errors, "; ")), " ")
		return nil, &vault.ResponseError{Path: r.endpoint(), StatusCode: refused.StatusCode, Errors: reasons}
	}
	if err != nil {
		return nil, err
	}
	if response.StatusCode/100 == 3 { // Vault's client reports a redirect that it does not follow as a success.
		return nil, &vault.ResponseError{Path: r.endpoint(), StatusCode: response.StatusCode}
	}
	content, err := io.ReadAll(io.LimitReader(response.Body, failover.MaxResponse+1))
	if len(content) > failover.MaxResponse {
		return nil, fmt.Errorf("%s: %w", r.endpoint(), vault.ErrTooLarge)
	}
	lacksContent := r.method == http.MethodGet && len(content) == 0
	if err == nil && lacksContent {
		return nil, fmt.Errorf("%s: the response is empty", r.endpoint())
	}
	return content, err
}

func (r request) endpoint() string {
	path, _, _ := strings.Cut(r.path, "?")
	return path
}

func (r request) decode(body []byte, out any) error {
	if out == nil || len(body) == 0 {
		return nil
	}
	if err := json.Unmarshal(body, out); err != nil {
		return fmt.Errorf("%s: invalid response: %w", r.endpoint(), err)
	}
	return nil
}

// unreachable is the error of the client's address when no member serves requests either.
type unreachable struct{ error }

func (u unreachable) Unwrap() error { return u.error }

// unserved reports whether an error is that of the address, and not the cluster's answer.
func unserved(err error) bool {
	status := vault.StatusCode(err)
	return err != nil && (status < http.StatusBadRequest || status >= http.StatusInternalServerError || vault.TurnedAway(err))
}

// notExecuted reports whether a request has certainly had no effect, for a reason that may pass. The status 503 alone
// does not show that, because a proxy also sends it when it loses the response.
func notExecuted(err error) bool {
	switch vault.StatusCode(err) {
	case http.StatusTooManyRequests, http.StatusPreconditionFailed:
		return true
	case http.StatusInternalServerError, http.StatusServiceUnavailable:
		reason := vault.Reason(err)
		return reason == "Vault is sealed" || strings.Contains(reason, "active cluster node not found")
	}
	failure, ok := errors.AsType[*net.OpError](err)
	return ok && failure.Op == "dial"
}
