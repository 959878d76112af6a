package holder

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"path"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/vault"
)

// Login gets a token from the active server with a person's certificate. logout revokes it.
func (m *Connection) Login(ctx context.Context, certificate tls.Certificate) (logout func(), err error) {
	server, err := m.Active.Server(m.Active.Status.APIAddr, &certificate)
	if err != nil {
		return nil, err
	}
	var response struct {
		Auth struct {
			Token string `json:"client_token"`
		} `json:"auth"`
	}
	// A certificate may match the administrators' role too, which the server would choose without a name.
	for _, role := range []string{"break-glass", ""} {
		err = server.Write(ctx, path.Join("auth", cmp.Or(m.Seal.LoginMount, "cert"), "login"), nil, map[string]string{"name": role}, &response)
		if vault.StatusCode(err) == 0 {
			break
		}
	}
	if err != nil {
		return nil, hints.With(fmt.Errorf("log in to the server of %s: %s", m.Active.Address, vault.Reason(err)),
			"use a certificate that matches the break-glass login, on a machine that is among firewall.api_clients; "+
				"or log in another way, and pass --with-token")
	}
	m.Token = []byte(response.Auth.Token)
	return func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
		defer cancel()
		_ = server.Write(ctx, "auth/token/revoke-self", m.Token, struct{}{}, nil) // It expires in any case.
	}, nil
}
