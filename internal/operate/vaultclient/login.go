package vaultclient

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"time"
)

const logoutTimeout = 10 * time.Second

// Login logs in with the client certificate of the connection's transport. An empty mount means "cert", and an empty role
// lets the server choose. The caller ends with [Client.Logout].
func (c Connection) Login(ctx context.Context, mount, role string, o Options) (*Client, error) {
	server, _, err := c.Open()
	if err != nil {
		return nil, err
	}
	client := NewClient(server, o)
	token, err := client.requestToken(ctx, path.Join("auth", cmp.Or(mount, "cert"), "login"), map[string]any{"name": role})
	if err != nil {
		return nil, err
	}
	server.SetToken(token)
	return client, nil
}

// SwitchToOrphan replaces the client's token with a new orphan token. It revokes the old token, even if it fails.
func (c *Client) SwitchToOrphan(ctx context.Context, parameters map[string]any) error {
	token, err := c.requestToken(ctx, "auth/token/create-orphan", parameters)
	c.Logout(ctx)
	c.api.SetToken(token)
	return err
}

// Token returns the client's token.
func (c *Client) Token() string { return c.api.Token() }

// Logout revokes the client's token, even if the context has ended.
func (c *Client) Logout(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), logoutTimeout)
	defer cancel()
	_ = c.Write(ctx, "auth/token/revoke-self", struct{}{}, nil) // The token expires in any case.
}

func (c *Client) requestToken(ctx context.Context, endpoint string, parameters map[string]any) (string, error) {
	var response struct {
		Auth struct {
			Token string `json:"client_token"`
		}
	}
	if err := c.Write(ctx, endpoint, parameters, &response); err != nil {
		return "", err
	}
	if response.Auth.Token == "" {
		return "", fmt.Errorf("%s has returned no token, as it does with a second factor", endpoint)
	}
	return response.Auth.Token, nil
}
