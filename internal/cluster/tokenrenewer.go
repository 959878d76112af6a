package cluster

import (
	"context"
	"crypto/x509"

	"github.com/strongroom/strongroom/internal/vault"
)

// TokenRenewer renews a session's token at one server.
type TokenRenewer struct {
	session *Session
	server  *vault.Client
}

// TokenRenewer returns one for the server at url, whose certificate is valid for name.
func (s *Session) TokenRenewer(url, name string, authorities *x509.CertPool) *TokenRenewer {
	return &TokenRenewer{s, vault.New(vault.Options{Address: url, CAs: authorities, ServerName: name, Certificate: s.certificate, Timeout: changeTimeout, AnyDateOnLoopback: true})}
}

// Keep logs in, or renews the token when that is due.
func (k *TokenRenewer) Keep(ctx context.Context) error { return k.session.Keep(ctx, k.server) }

// Do sends a request with the session's token.
func (k *TokenRenewer) Do(ctx context.Context, method, path string, in, out any) error {
	return k.server.Do(ctx, vault.Request{Method: method, Path: path, Token: k.session.Reveal(), Body: in}, out)
}
