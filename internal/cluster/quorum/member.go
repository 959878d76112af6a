package quorum

import (
	"context"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"
)

// electionTimeout is for another node to become active after a step-down.
const electionTimeout = 20 * time.Second

// Remove makes one attempt to take the member out of its cluster. As in [Removal.Run], it takes the lock, waits for
// fresh evidence, and makes an active member step down. Then it calls record, and removes the peer unless that fails.
// After record has succeeded, the member may be gone even if Remove returns an error.
func (d *Removal) Remove(ctx context.Context, record func(context.Context) error) error {
	return d.Run(ctx, func(ctx context.Context) error {
		if err := record(ctx); err != nil {
			return err
		}
		if err := RemovePeer(ctx, d.API, d.Member); err != nil {
			return fmt.Errorf("cannot remove %s from the cluster: %w", d.Member, err)
		}
		return nil
	})
}

// RemovePeer requests the removal of a member without any check. [Removal.Remove] is the safe way.
func RemovePeer(ctx context.Context, api API, id string) error {
	return api.Write(ctx, "sys/storage/raft/remove-peer", map[string]string{"server_id": id}, nil)
}

// HandOver makes the active node step down, and returns when the cluster names another member as active. It sends the
// request once, because a second request could reach the successor.
func HandOver(ctx context.Context, api API, active string, pace time.Duration) error {
	if err := api.Write(ctx, "sys/step-down", nil, nil); err != nil {
		return fmt.Errorf("cannot make %s step down: %w", active, err)
	}
	for range wait.Every(pace).For(electionTimeout).Attempts(ctx) {
		s, err := GetState(ctx, api)
		if err != nil {
			continue // Requests fail during the election.
		}
		successor := s.leader().ID
		if successor != "" && successor != active {
			return nil
		}
	}
	return fmt.Errorf("no other node than %s has become active", active)
}
