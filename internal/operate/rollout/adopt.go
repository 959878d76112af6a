package rollout

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/failover"
)

// adoption is the part of the record about members without an agent. It describes the cluster before the first change.
type adoption struct {
	// Servers are the ids of those members. Later, an agent that is silent never makes its node one of them.
	Servers []string            `json:"servers"`
	Leases  failover.LeaseTimes `json:"leases"`
	Skipped []string            `json:"skipped,omitempty"` // the mounts that did not work
}

// WithoutAgent returns the ids of the members at whose address no agent can be reached.
func (c Cluster) WithoutAgent() (ids []string) {
	for _, m := range c.Members {
		if m.NoAgent {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// among returns those of the ids that are still members.
func (c Cluster) among(ids []string) []string {
	return slices.DeleteFunc(c.IDs(), func(id string) bool { return !slices.Contains(ids, id) })
}

// adoptionOf returns the adoption that this run begins or continues; nil: there is none.
func (r *run) adoptionOf(ctx context.Context, c Cluster, earlier *adoption) (*adoption, error) {
	if earlier != nil && len(c.among(earlier.Servers)) > 0 {
		if !r.Adopt {
			return nil, hints.With(errors.New("an unfinished rollout is replacing members that have no agent"),
				"finish it with imagebuild rollout --adopt --add")
		}
		return earlier, nil
	}
	target := r.Target
	if target.Foreign = c.WithoutAgent(); !r.Adopt || earlier != nil || len(target.Foreign) == 0 {
		return nil, nil
	}
	if err := target.Fits(ctx, r.Cluster, c); err != nil {
		return nil, err
	}
	a := &adoption{Servers: target.Foreign}
	var err error
	if a.Leases, a.Skipped, err = r.service(ctx); err != nil {
		return nil, unanswered{err}
	}
	return a, nil
}

// service returns the lease times of the active node, and the mounts that it has not started.
func (r *run) service(ctx context.Context) (failover.LeaseTimes, []string, error) {
	needs, err := failover.Read(ctx, r.Cluster.Read)
	if err != nil || r.Target.tolerates(string(failover.Plugins)) {
		return needs.Leases, nil, err
	}
	skipped, err := needs.Skipped(ctx, r.Cluster.Read)
	return needs.Leases, skipped, err
}

// awaitHarmless waits until a removed server without an agent no longer responds, or is sealed. Before Vault 1.19 it
// would stay unsealed, with the cluster's keys in its memory, and pass the health check of a load balancer.
func (r *run) awaitHarmless(ctx context.Context, gone removed) error {
	if !gone.Responded {
		r.Print(fmt.Sprintf("warning: the API of %s at %s cannot be reached from here; check that its server is stopped",
			gone.ID, gone.Host))
		return nil
	}
	silent := 0
	return r.until(ctx, func(ctx context.Context, c Cluster) (string, error) {
		status, err := r.Cluster.Seal(ctx, gone.Host)
		switch {
		case slices.ContainsFunc(c.Members, func(m Member) bool { return m.Host == gone.Host }):
			r.Print("a new node has the address of " + gone.ID)
		case err != nil:
			if silent++; silent < 2 { // one request can fail for any reason
				return "checking that the server of " + gone.ID + " is stopped", nil
			}
			r.Print("the server of " + gone.ID + " no longer responds")
		case status.Sealed:
			r.Print("the server of " + gone.ID + " still runs, but it is sealed and no longer a member")
		default:
			silent = 0
			return fmt.Sprintf("%s was removed, but its server at %s is still unsealed: stop it", gone.ID, gone.Host), nil
		}
		return "", nil
	})
}

// Steps describes, for people, how a rollout replaces the members of a cluster of which some have no agent.
func (c Cluster) Steps(target Target) (steps []string) {
	order, left := c.Order(target), len(target.Foreign)
	if left == 0 {
		return nil
	}
	const add = "Add a node, and wait until it is a healthy voter that passes verification and could become active."
	for _, m := range order {
		if m.serves() {
			steps = append(steps, add)
		}
		remove := "Remove " + m.ID + " if the quorum allows it, and run COMMAND for it."
		if slices.Contains(target.Foreign, m.ID) {
			remove += " Wait until its server is stopped or sealed."
			if left--; left == 0 {
				steps = append(steps, "Make a new node active, and check that it stores writes, runs every mount and keeps "+
					"the lease times. If it does not, make "+m.ID+" active again and stop.")
			}
		}
		if steps = append(steps, remove); !m.serves() {
			steps = append(steps, add)
		}
	}
	return steps
}
