package cluster

import (
	"context"
	"fmt"

	"github.com/strongroom/strongroom/internal/vault"
)

// TryToken returns an error unless the server lets the agent's token list the members.
func (j *Joiner) TryToken(ctx context.Context) error {
	return tryToken(ctx, j.server, j.Session, "sys/storage/raft/configuration")
}

// TryToken returns an error unless the server knows the token for snapshots. A node that logs in has no such token.
func (s *Source) TryToken(ctx context.Context) error {
	if s.session.LogsIn() {
		return nil
	}
	return tryToken(ctx, s.server, s.session, "auth/token/lookup-self")
}

func tryToken(ctx context.Context, server *vault.Client, session *Session, path string) error {
	if !session.HasToken() {
		return ErrNoToken
	}
	err := forwarded(ctx, loginPace, func(ctx context.Context) error { return server.Read(ctx, path, session.Reveal(), nil) })
	if err != nil {
		return fmt.Errorf("the token cannot read %s: %s", path, vault.Reason(err))
	}
	return nil
}
