package cluster

import (
	"context"
	"net/http"
	"time"

	"github.com/strongroom/strongroom/internal/vault"
)

// forwardTimeout is for an election, and for a standby to connect to the new active node.
const forwardTimeout = 15 * time.Second

// forwarded repeats a request, at intervals from pace, while the server cannot forward it to the active node.
func forwarded(ctx context.Context, pace time.Duration, request func(context.Context) error) error {
	return until(ctx, forwardTimeout, pace, 5*pace, func(ctx context.Context) (bool, error) {
		err := request(ctx)
		return !vault.NotForwarded(err), err
	})
}

// tokenHint is for a request that failed with the agent's token.
func tokenHint(err error) string {
	if vault.StatusCode(err) == http.StatusForbidden {
		return "give the agent's token the policy strongroom-agent: see imagebuild help policies"
	}
	return contactHint
}
