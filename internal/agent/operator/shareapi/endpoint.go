package shareapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/vault"
)

// endpoint is the part of the server's API for one purpose.
type endpoint struct {
	server *vault.Client
	token  []byte
	prefix string
	begin  string // the last segment of the path that starts, describes and cancels
}

// reply contains the fields of all responses. Its shares and its token are encrypted with OpenPGP.
type reply struct {
	Started  bool     `json:"started"`
	Nonce    string   `json:"nonce"`
	Progress int      `json:"progress"`
	Required int      `json:"required"`
	Complete bool     `json:"complete"`
	Shares   [][]byte `json:"keys_base64"`
	Token    string   `json:"encoded_token"`
	Data     *reply   `json:"data"` // contains all of this at a path that requires a login
}

// prefixes lists where releases of a server have an endpoint, the newest first.
func prefixes(product string, purpose keyshares.Purpose, shamir bool) []string {
	var all []string
	switch {
	case purpose == keyshares.GenerateRoot:
		all = []string{"sys/generate-root-token/", "sys/generate-root/"}
	case shamir:
		all = []string{"sys/rotate/root/", "sys/rekey/"}
	default:
		all = []string{"sys/rotate/recovery/", "sys/rekey-recovery-key/"}
	}
	if product != "openbao" {
		return all[1:]
	}
	return all
}

// locate sets the first prefix that responds, and returns the state of its ceremony.
func (e *endpoint) locate(ctx context.Context, prefixes []string) (reply, error) {
	failure := hints.With(errors.New("this release of the server has that endpoint turned off"),
		"for a root token, an admin runs imagebuild node recover generate-root first")
	for _, prefix := range prefixes {
		e.prefix = prefix
		state, err := e.send(ctx, http.MethodGet, e.begin, nil)
		switch vault.StatusCode(err) {
		case http.StatusNotFound, http.StatusMethodNotAllowed:
		case http.StatusForbidden:
			failure = explain(err)
		default:
			return state, explain(err)
		}
	}
	return reply{}, failure
}

func (e *endpoint) send(ctx context.Context, method, segment string, body any) (reply, error) {
	var r reply
	err := e.server.Do(ctx, vault.Request{Method: method, Path: e.prefix + segment, Token: e.token, Body: body}, &r)
	if r.Data != nil {
		r = *r.Data
	}
	return r, err
}

func (e *endpoint) cancel(ctx context.Context, nonce string) error {
	request := vault.Request{Method: http.MethodDelete, Path: e.prefix + e.begin, Token: e.token, Body: map[string]string{"nonce": nonce}}
	return explain(e.server.Do(ctx, request, nil))
}

// explain returns nil for nil.
func explain(err error) error {
	switch {
	case err == nil:
		return nil
	case vault.StatusCode(err) == http.StatusForbidden:
		return hints.With(errors.New("the server requires a login with the policy strongroom-break-glass for this"),
			"pass a break-glass certificate or a token, as in imagebuild rekey start --login FILE or --with-token: "+
				"see imagebuild help root-token")
	}
	return fmt.Errorf("the server refuses: %s", vault.Reason(err))
}
