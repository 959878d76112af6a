package holder

import (
	"context"
	"crypto/tls"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/operate/vaultclient"
	"github.com/strongroom/strongroom/internal/vault"
)

// Login gets a token from the active server with a person's certificate. logout revokes it.
func (m *Connection) Login(ctx context.Context, certificate tls.Certificate) (logout func(), err error) {
	address, transport, err := m.Active.ServerEndpoint(m.Active.Status.APIAddr, &certificate)
	if err != nil {
		return nil, err
	}
	server := vaultclient.Connection{Address: address, Transport: transport}
	var client *vaultclient.Client
	// A certificate may match the administrators' role too, which the server would choose without a name.
	for _, role := range []string{"break-glass", ""} {
		client, err = server.Login(ctx, m.Seal.LoginMount, role, vaultclient.Options{Timeout: time.Minute})
		if vault.StatusCode(err) == 0 {
			break
		}
	}
	if err != nil {
		return nil, hints.With(fmt.Errorf("log in to the server of %s: %s", m.Active.Address, vault.Reason(err)),
			"use a certificate that matches the break-glass login, on a machine that is among firewall.api_clients; "+
				"or log in another way, and pass --with-token")
	}
	m.Token = []byte(client.Token())
	return func() { client.Logout(ctx) }, nil
}
