package issue

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/base/fetch"
	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/all"
)

// login returns a token. It is not revoked after its use: that would revoke the certificate of a role with generate_lease.
func (s server) login(ctx context.Context) ([]byte, error) {
	var response loggedIn
	err := fetch.Retry(ctx, s.OnRetry, func(ctx context.Context) error {
		body, err := s.proof(ctx) // of this time
		if err != nil {
			return err
		}
		return s.post(ctx, "auth/"+s.Auth.Options["mount"]+"/login", nil, body, &response)
	})
	if err != nil {
		return nil, explain(err, s.loginRefusals())
	}
	return response.token()
}

// loggedIn is the response to a login.
type loggedIn struct {
	Auth struct {
		Token string `json:"client_token"`
	} `json:"auth"`
}

func (l loggedIn) token() ([]byte, error) {
	if l.Auth.Token == "" {
		return nil, errors.New("the response has no token")
	}
	return []byte(l.Auth.Token), nil
}

// signatureExpired is a part of the error of AWS for a node whose clock is behind, until a time server has corrected it.
const signatureExpired = "Signature expired"

func (s server) loginRefusals() []refusal {
	return []refusal{
		{signatureExpired, "this node's clock is at " + s.Now().UTC().Format(time.RFC3339) + ": check that the time servers can be reached"},
		{"permission denied", "enable the auth method there, or correct its mount in node.hcl"},
		{"", "the role has to exist, and to allow this instance: see imagebuild help issuer-vault"},
	}
}

// proof is the body of the login request. Vault Agent sends the same fields.
func (s server) proof(ctx context.Context) (any, error) {
	login := all.Providers().Logins().Find(s.Auth.Method)
	if login == nil {
		return nil, fmt.Errorf("unsupported auth method %q", s.Auth.Method)
	}
	return login.Proof(ctx, s.Metadata, cloud.LoginRequest{Server: s.Address, Options: s.Auth.Options, Now: s.Now})
}
