package keyshares

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/vault"
)

// Unsealing is what a server reports about the shares that it has collected.
type Unsealing struct {
	Type      string `json:"type"`
	Sealed    bool   `json:"sealed"`
	Migration bool   `json:"migration"`
	Required  int    `json:"t"`
	Progress  int    `json:"progress"`
	Nonce     string `json:"nonce"` // changes when the server begins to collect again
}

// ReadUnsealing asks a server.
func ReadUnsealing(ctx context.Context, server *vault.Client) (Unsealing, error) {
	var u Unsealing
	if err := server.Read(ctx, "sys/seal-status", nil, &u); err != nil {
		return u, fmt.Errorf("the server does not respond: %s", vault.Reason(err))
	}
	return u, nil
}

// Unseal gives a share to a server, which ignores one that it has already.
func Unseal(ctx context.Context, server *vault.Client, share []byte, migrate bool) (Unsealing, error) {
	var u Unsealing
	err := server.Write(ctx, "sys/unseal", nil, map[string]any{"key": string(share), "migrate": migrate}, &u)
	if hasEnough := err == nil && u.Sealed && u.Progress == 0; hasEnough {
		return awaitUnsealed(ctx, server)
	}
	return u, ExplainRejection(err)
}

// joinTime is how long a joining server may stay sealed after its last share, while it receives the data.
const joinTime = 45 * time.Second

// ErrStillSealed is the outcome for a new member that takes longer than that. Clients recognize its text.
var ErrStillSealed = errors.New("the server has accepted enough shares, and is still sealed")

func awaitUnsealed(ctx context.Context, server *vault.Client) (Unsealing, error) {
	// A server that is slow to replay the log needs its processor for that.
	for range wait.Backoff(100*time.Millisecond, time.Second, 1.2).For(joinTime).Attempts(ctx) {
		if u, err := ReadUnsealing(ctx, server); err == nil && !u.Sealed {
			return u, nil
		}
	}
	return Unsealing{}, hints.With(ErrStillSealed,
		"a new member first receives the cluster's data; watch imagebuild node status, and check that the members reach its cluster_addr; "+
			"if it stays sealed, the holders give their shares again")
}

// ExplainRejection rewords the server's error after a share. It returns nil for nil.
func ExplainRejection(err error) error {
	if err == nil {
		return nil
	}
	reason := vault.Reason(err)
	for _, sign := range []string{"message authentication failed", "invalid key", "verification failed", "does not match", "failed to compute"} {
		if strings.Contains(reason, sign) {
			return hints.With(fmt.Errorf("at least one of the shares that the server had collected is wrong (%s)", sign),
				"the server has forgotten them, and nothing else has changed: the holders must give their shares again")
		}
	}
	if strings.Contains(reason, "no expected answer") {
		return hints.With(errors.New("the active node has changed since this server began to join"),
			"the node restarts its server by itself, or else run imagebuild node restart for it; the holders then give their shares again")
	}
	return fmt.Errorf("the server did not take the share: %s", reason)
}
