package rehearse

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// readCanary requires a standby that has been unsealed.
func (r *run) readCanary(ctx context.Context) error {
	if err := r.activateInIsolation(ctx); err != nil {
		return err
	}
	r.server.client.SetToken(string(r.Token.Reveal()))
	secret, err := r.server.client.Logical().ReadWithContext(ctx, r.Canary)
	if refusal, is := errors.AsType[*api.ResponseError](err); is && refusal.StatusCode == http.StatusForbidden {
		return hints.With(fmt.Errorf("the backup was decrypted, but the token may not read the canary %s", r.Canary),
			"use a token that is in the backup and has not expired; for version 2 of the KV engine, write the path as MOUNT/data/PATH")
	}
	if err != nil {
		return ofArchive(fmt.Errorf("cannot read the canary %s: %w", r.Canary, err))
	}
	if secret == nil || len(secret.Data) == 0 {
		return ofArchive(fmt.Errorf("the canary %s does not exist", r.Canary))
	}
	r.out.Canary = r.Canary
	r.Print("the canary " + r.Canary + " exists")
	return nil
}
