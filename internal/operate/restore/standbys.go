package restore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/vault"
)

// RestartAdvice follows the restore of another cluster's backup. After the restart the servers use the archive's Raft
// certificate, so the snapshot can no longer reach a standby that still has the old data.
const RestartAdvice = "when every standby runs and none shows the replaced cluster's id in vault status, " +
	"restart all servers together: see imagebuild help restore-by-hand"

// findStandbys notes the standbys that this computer can reach. No token is known that could list them after the restore.
func (r *run) findStandbys(ctx context.Context) {
	if r.seal == shamir || r.archive.clusterID() == r.before {
		return
	}
	members, status, err := r.readMembers(ctx)
	if err != nil {
		r.printf("warning: cannot check that the standbys take the backup too: %v", hints.Render(err))
		return
	}
	for _, m := range members {
		if m.Leader {
			continue
		}
		address, err := r.reach(ctx, m, status)
		if err != nil {
			r.printf("warning: cannot check that the standby %s takes the backup too: %v", m.ID, hints.Render(err))
			continue
		}
		r.standbys = append(r.standbys, address)
	}
}

// readMembers gives the standbys that have just joined the time to announce themselves.
func (r *run) readMembers(ctx context.Context) ([]vault.RaftServer, vault.HAStatus, error) {
	var status struct{ Data vault.HAStatus }
	members, err := r.active.RaftConfiguration(ctx, r.Token.Reveal())
	if err != nil {
		return nil, status.Data, err
	}
	for range wait.Every(pollInterval).For(r.pace.announce).Attempts(ctx) {
		err = r.active.Read(ctx, "sys/ha-status", r.Token.Reveal(), &status)
		if err != nil || len(status.Data.Nodes) >= len(members) {
			break
		}
	}
	return members, status.Data, err
}

// reach returns the address at which a member, and no other, responds.
func (r *run) reach(ctx context.Context, m vault.RaftServer, status vault.HAStatus) (string, error) {
	i := slices.IndexFunc(status.Nodes, func(node vault.HANode) bool { return cluster.RaftAddress(node.ClusterAddress) == m.Address })
	if i < 0 {
		return "", errors.New("it has not reported to the active node, so it is probably down")
	}
	address := status.Nodes[i].APIAddress
	if vault.SharesAddress(status.Nodes, address) {
		return "", fmt.Errorf("it shares the address %s with other members", address)
	}
	if _, err := r.finder.HealthAt(ctx, address); err != nil {
		return "", fmt.Errorf("%s: %w", address, err)
	}
	return address, nil
}

// confirmStandbys waits until the standbys serve the restored data too.
func (r *run) confirmStandbys(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, r.Patience, fmt.Errorf("no result within %s", r.Patience))
	defer cancel()
	failures := make([]error, len(r.standbys))
	var waiting sync.WaitGroup
	for i, address := range r.standbys {
		r.printf("waiting for the standby %s to take the backup", address)
		waiting.Go(func() {
			if err := r.awaitStandby(ctx, address); err != nil {
				failures[i] = fmt.Errorf("the standby %s %w", address, err)
			}
		})
	}
	waiting.Wait()
	if err := errors.Join(failures...); err != nil {
		return hints.With(fmt.Errorf("the cluster %s is restored, but %w", r.out.ClusterID, err), "do not restore again; "+RestartAdvice)
	}
	return nil
}

// awaitStandby is patient with a standby that is silent or has the old data, because a large snapshot takes long to arrive.
// One that has the new data and the old keys responds without a cluster id, and does not recover by itself.
func (r *run) awaitStandby(ctx context.Context, address string) error {
	since := time.Now()
	for range wait.Every(pollInterval).Attempts(ctx) {
		health, err := r.finder.HealthAt(ctx, address)
		switch {
		case err != nil, health.ClusterID == r.before:
			since = time.Now()
		case health.ClusterID == r.out.ClusterID:
			return nil
		case time.Since(since) <= r.pace.settle:
		case health.Sealed:
			return errors.New("has sealed itself")
		default:
			return errors.New("cannot decrypt the data")
		}
	}
	return fmt.Errorf("has not confirmed it: %w", context.Cause(ctx))
}
