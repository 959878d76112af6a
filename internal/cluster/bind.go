package cluster

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster/leftout"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/vault"
)

const (
	// bindInterval is the longest time between two comparisons of the roles, each of which is in the audit log.
	bindInterval = 30 * time.Minute
	// unlistedInterval replaces it while only the Raft configuration could show that a machine has left.
	unlistedInterval = time.Minute
)

// binding is what the active node has last bound the roles to.
type binding struct {
	term     string // changes with an election and with a restore, after which the roles may be anything
	machines []netip.Addr
	since    time.Time // when either has changed
	next     time.Time
	boundAt  time.Time // of the last comparison, if it has succeeded
}

// BindLogins keeps the login roles of the nodes bound to the addresses of the cluster's machines, so that a node's key is
// of no use once its machine is gone. Only the active node acts. It runs until the context ends, also beside [Joiner.Run].
func (j *Joiner) BindLogins(ctx context.Context) {
	var last binding
	var reported string
	for range wait.Every(watchInterval).Attempts(ctx) {
		err := j.bindIfDue(ctx, &last)
		if err != nil && ctx.Err() == nil && err.Error() != reported {
			reported = err.Error()
			j.Log.WarnContext(ctx, "the keys of removed machines may still log in: update the policies with imagebuild up, or imagebuild roles install",
				"error", err)
		}
	}
}

func (j *Joiner) bindIfDue(ctx context.Context, last *binding) error {
	if !j.Session.LogsIn() || !j.Session.HasToken() { // The verification logs in.
		return nil
	}
	own, err := readState(ctx, j.server)
	if err != nil || !own.active {
		*last = binding{}
		return nil
	}
	term := own.clusterID + " " + own.activeTime
	machines := Machines(ctx, j.Identity, j.Resolver, j.Discover)
	if term != last.term || !slices.Equal(machines, last.machines) {
		*last = binding{term: term, machines: machines, since: time.Now()}
	}
	if time.Now().Before(last.next) || j.Session.Unchanged(last.boundAt) {
		return nil
	}
	// The intervals double, because a bootstrap or an admin may still be creating the roles.
	interval := min(time.Since(last.since), bindInterval)
	asked := time.Now()
	hasUnlisted, err := j.bind(ctx, machines)
	if hasUnlisted {
		interval = min(interval, unlistedInterval)
	}
	last.next = time.Now().Add(interval)
	last.boundAt = time.Time{}
	if err == nil {
		last.boundAt = asked
	}
	return err
}

// bind also reports whether another member is missing from the machines.
func (j *Joiner) bind(ctx context.Context, machines []netip.Addr) (hasUnlisted bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	members, err := j.server.RaftConfiguration(ctx, j.Session.Reveal())
	if err != nil {
		j.Session.renewIfRefused(err)
		return false, errors.New("cannot list the members: " + vault.Reason(err))
	}
	admitted := slices.Clone(machines)
	isMachine := func(address netip.Addr) bool { return slices.Contains(machines, address) }
	for _, m := range members {
		addresses := addressesOf(ctx, []string{leftout.Host(m.Address)})
		admitted = append(admitted, addresses...)
		if m.ID != j.Identity.NodeID && !slices.ContainsFunc(addresses, isMachine) {
			hasUnlisted = true
		}
	}
	api := roles.Of(j.server, j.Session.Reveal())
	changed, err := roles.Bind(ctx, api, j.Identity.Auth.Mount, roles.NamesOf(j.Identity), admitted)
	if changed {
		j.Log.InfoContext(ctx, "bound the login roles of the nodes to the cluster's machines", "addresses", admitted)
	}
	return hasUnlisted, err
}
