package bootstrap

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/bootstrap/policies"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/vault"
)

// wrapResponse is a response with response wrapping.
type wrapResponse struct {
	Wrap struct {
		Token    secretBytes `json:"token"`
		Accessor string      `json:"wrapped_accessor"`
		Seconds  int64       `json:"ttl"`
	} `json:"wrap_info"`
}

// provisioner creates the token with which the rest is set up, and delivers it wrapped and encrypted. A wrapping token can be unwrapped only once, so
// the recipient notices if somebody else was faster.
func (r *run) provisioner(ctx context.Context) error {
	if r.state.Wrapped != nil && !r.isValid(ctx, r.state.Wrapped.Accessor) {
		r.state.Wrapped = nil // revoked or expired since an earlier run
	}
	if r.state.Wrapped == nil {
		if err := r.wrap(ctx); err != nil {
			return err
		}
		if err := r.save(); err != nil {
			return err
		}
		if err := r.reached("provisioner: kept"); err != nil {
			return err
		}
	}
	if err := r.limitTokens(ctx, "system"); err != nil {
		return err
	}
	return r.send(ctx, r.config.Provisioner.Secret(), r.state.Wrapped.Envelope, true)
}

// limitTokens sets the longest life of tokens that the token store creates; "system" is max_lease_ttl of the server's configuration.
func (r *run) limitTokens(ctx context.Context, longest string) error {
	return r.asRoot(ctx, http.MethodPost, "sys/auth/token/tune", map[string]string{"max_lease_ttl": longest}, nil)
}

// isValid reports whether a token is still valid.
func (r *run) isValid(ctx context.Context, accessor string) bool {
	token, err := r.rootToken(ctx)
	if err != nil {
		return true // the next request reports the error
	}
	err = r.Server.Write(ctx, "auth/token/lookup-accessor", token, map[string]string{"accessor": accessor}, nil)
	status := vault.StatusCode(err)
	return status != http.StatusForbidden && status != http.StatusNotFound && status != http.StatusBadRequest
}

// wrap creates the token. Its life begins now and not when it is unwrapped, so it gets the time to unwrap it and the time to work. The server would
// silently cut that to its max_lease_ttl, which is therefore lifted for this one token. Only a periodic token can be renewed beyond that limit.
func (r *run) wrap(ctx context.Context) error {
	token, err := r.rootToken(ctx)
	if err != nil {
		return err
	}
	p := r.config.Provisioner
	life := (p.Wrap + p.TTL).String()
	if err := r.limitTokens(ctx, life); err != nil {
		return err
	}
	request := map[string]any{"policies": []string{policies.Provisioner}, "no_default_policy": true, "period": life, "explicit_max_ttl": life,
		"display_name": "strongroom-provisioner", "renewable": true}
	headers := http.Header{"X-Vault-Wrap-Ttl": {fmt.Sprintf("%d", int64(p.Wrap/time.Second))}}
	var raw json.RawMessage
	defer func() { clear(raw) }()
	if err := r.Server.Do(ctx, vault.Request{Method: http.MethodPost, Path: "auth/token/create-orphan", Token: token, Header: headers, Body: request}, &raw); err != nil {
		return fmt.Errorf("cannot create the provisioner's token: %s", vault.Reason(err))
	}
	var response wrapResponse
	if err := json.Unmarshal(raw, &response); err != nil || len(response.Wrap.Token) == 0 || response.Wrap.Accessor == "" {
		return errors.New("the server's response has no wrapped token")
	}
	defer clear(response.Wrap.Token)
	e, err := Envelope{
		Cluster: r.Identity.ClusterName, Node: r.Identity.NodeID, What: "provisioner", Kind: keyshares.WrappingToken,
		Expires: stamp(r.Now().Add(time.Duration(response.Wrap.Seconds) * time.Second)), Recipient: p.Age, Made: r.now(),
	}.Encrypt(response.Wrap.Token)
	if err != nil {
		return err
	}
	r.state.Wrapped = &wrapped{response.Wrap.Accessor, e}
	return nil
}
