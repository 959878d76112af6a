package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
)

// findStandbys notes the standbys that this computer can reach. No token is known that could list them after the restore.
func (r *run) findStandbys(ctx context.Context) {
	if r.seal == shamir || r.archive.clusterID() == r.before {
		return
	}
	members, err := r.active.RaftConfiguration(ctx, r.Token.Reveal())
	var addresses map[string]string
	if err == nil {
		addresses, err = r.apiAddresses(ctx)
	}
	if err != nil {
		r.printf("warning: cannot check that the standbys take the archive too: %v", err)
		return
	}
	for _, m := range members {
		if m.Leader {
			continue
		}
		address := addresses[m.Address]
		err := errors.New("it has not reported to the active node")
		if address != "" {
			_, err = r.finder.HealthAt(ctx, address)
		}
		if err != nil {
			r.printf("warning: cannot check that the standby %s takes the archive too: %v", cmp.Or(address, m.ID), err)
			continue
		}
		r.standbys = append(r.standbys, address)
	}
}

// apiAddresses maps Raft's addresses to those of the API. It lacks a member that is down, or has only just joined.
func (r *run) apiAddresses(ctx context.Context) (map[string]string, error) {
	var status struct {
		Data struct {
			Nodes []struct {
				API     string `json:"api_address"`
				Cluster string `json:"cluster_address"`
			}
		}
	}
	if err := r.active.Read(ctx, "sys/ha-status", r.Token.Reveal(), &status); err != nil {
		return nil, err
	}
	addresses := map[string]string{}
	for _, node := range status.Data.Nodes {
		addresses[strings.TrimPrefix(node.Cluster, "https://")] = node.API
	}
	return addresses, nil
}

// confirmStandbys waits until the standbys serve the restored data too.
func (r *run) confirmStandbys(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, r.Patience, fmt.Errorf("no result within %s", r.Patience))
	defer cancel()
	var failures []string
	for _, address := range r.standbys {
		r.printf("waiting for the standby %s to take the archive", address)
		if err := r.awaitStandby(ctx, address); err != nil {
			failures = append(failures, fmt.Sprintf("the standby %s: %v", address, err))
		}
	}
	if len(failures) == 0 {
		return nil
	}
	return hints.With(fmt.Errorf("the cluster %s is restored, but not on %s", r.out.ClusterID, strings.Join(failures, "; nor on ")),
		"do not restore again; restart all servers of this cluster together: see imagebuild help restore-by-hand")
}

// awaitStandby is patient with a standby that is silent or has the old data, because a large snapshot takes long to arrive.
// One that has the new data and the old keys responds without a cluster id, and does not recover by itself.
func (r *run) awaitStandby(ctx context.Context, address string) error {
	var failure error
	since := time.Now()
	for range wait.Every(pollInterval).Attempts(ctx) {
		health, err := r.finder.HealthAt(ctx, address)
		failure = err
		switch {
		case err != nil, health.ClusterID == r.before:
			since = time.Now()
		case health.ClusterID == r.out.ClusterID:
			return nil
		case time.Since(since) <= r.pace.settle:
		case health.Sealed:
			return errors.New("it has sealed itself")
		default:
			return errors.New("it cannot decrypt the data")
		}
	}
	if failure != nil && !errors.Is(failure, context.Cause(ctx)) {
		return fmt.Errorf("%w: %w", context.Cause(ctx), failure)
	}
	return context.Cause(ctx)
}
