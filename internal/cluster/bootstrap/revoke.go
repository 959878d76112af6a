package bootstrap

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/vault"
)

// accessors is the response of auth/token/accessors.
type accessors struct {
	Data struct {
		Keys []string `json:"keys"`
	} `json:"data"`
}

// revoke revokes every token with the policy root, the one of this bootstrap last. Then it checks, with the agent's token, that none is left among all
// tokens of the server.
func (r *run) revoke(ctx context.Context) error {
	left, err := r.roots(ctx)
	if err != nil {
		return err
	}
	if len(left) > 0 {
		token, err := r.rootToken(ctx)
		if err != nil {
			return err
		}
		own, err := r.lookup(ctx, token)
		if err != nil {
			return fmt.Errorf("cannot look up the root token: %s", vault.Reason(err))
		}
		for _, accessor := range left {
			if accessor == own.Data.Accessor {
				continue
			}
			if err := r.asRoot(ctx, http.MethodPost, "auth/token/revoke-accessor", map[string]string{"accessor": accessor}, nil); err != nil {
				return err
			}
		}
		if err := r.asRoot(ctx, http.MethodPost, "auth/token/revoke-self", map[string]string{}, nil); err != nil {
			return err
		}
		if err := r.reached("revoke: revoked"); err != nil {
			return err
		}
		if _, err := r.lookup(ctx, token); vault.StatusCode(err) != http.StatusForbidden {
			return fmt.Errorf("the root token still works after it was revoked: %s", cmp.Or(hints.Render(err), "the request has succeeded"))
		}
		if left, err = r.roots(ctx); err != nil {
			return err
		}
		if len(left) > 0 {
			return fmt.Errorf("%d root tokens are left", len(left))
		}
	}
	r.state.Root = ""
	clear(r.root)
	r.root = nil
	if err := os.Remove(r.KeyPath); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("cannot delete the key of the root token: %w", err)
	}
	return nil
}

// roots returns the accessors of all valid tokens with the policy root. It uses the agent's token.
func (r *run) roots(ctx context.Context) ([]string, error) {
	session := r.agentSession()
	if err := r.Server.Keep(ctx, session); err != nil {
		return nil, err
	}
	var all accessors
	if err := r.Server.Do(ctx, vault.Request{Method: "LIST", Path: "auth/token/accessors/", Token: session.Reveal()}, &all); err != nil {
		return nil, fmt.Errorf("cannot list the tokens: %s", vault.Reason(err))
	}
	var out []string
	for _, accessor := range all.Data.Keys {
		var a tokenInfo
		err := r.Server.Write(ctx, "auth/token/lookup-accessor", session.Reveal(), map[string]string{"accessor": accessor}, &a)
		switch status := vault.StatusCode(err); {
		case err == nil && a.root():
			out = append(out, accessor)
		case status == http.StatusNotFound, status == http.StatusForbidden, status == http.StatusBadRequest: // expired or revoked since the list was read
		case err != nil:
			return nil, fmt.Errorf("cannot look up a token: %s", vault.Reason(err))
		}
	}
	return out, nil
}
