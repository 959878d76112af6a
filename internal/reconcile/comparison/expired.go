package comparison

import (
	"context"
	"slices"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/clusterdir/lockout"
)

// ExpiredLogins describes the repair of login roles whose CAs have expired.
const ExpiredLogins = "Renew the CAs in the login roles, which have expired. That takes a root token, which the key holders approve, " +
	"and which is revoked afterwards. Each server restarts before and after that, one at a time."

// DescribeExpired describes the repair of the nodes of [lockout.Expired].
func DescribeExpired(nodes []clusterdir.Node) string {
	if slices.ContainsFunc(nodes, lockout.HasExpiredCA) {
		return "Give " + clusterdir.List(nodes) + " the renewed CAs and a new certificate, because the present ones have expired."
	}
	return "Sign for " + clusterdir.List(nodes) + ", because the present certificate has expired."
}

// DescribeRestart describes the end of that repair.
func DescribeRestart(nodes []clusterdir.Node) string {
	return "Restart the server of " + clusterdir.List(nodes) + ", one at a time, so that a root token needs a login again."
}

// Overdue describes the first thing that has expired and keeps an admin from logging in, or returns "". up repairs that
// before it compares anything else.
func Overdue(ctx context.Context, r *clusterdir.Run, v clusterdir.View) string {
	if v.CheckOwnClock() != nil {
		return ""
	}
	if renewal := keys.PlanRenewal(r); renewal.IsOverdue {
		return renewal.Steps[0].Title
	}
	if expired := lockout.Expired(r, v); len(expired) > 0 {
		return DescribeExpired(expired)
	}
	if lockout.LoginsHaveExpired(ctx, r, v) {
		return ExpiredLogins
	}
	if open := v.Select(clusterdir.Node.AllowsGenerateRoot); len(open) > 0 && keys.RolesMayHaveExpired(r) {
		return DescribeRestart(open)
	}
	return ""
}

// renewals leaves the CA of an adopted cluster alone until its old servers have left, because they have copies of their own.
// A cloud's CAs are renewed at once, because its group replaces machines however long nobody runs up.
func renewals(r *clusterdir.Run, v clusterdir.View) []clusterdir.Step {
	cluster := r.Provider.Cluster()
	hasOldServers := slices.ContainsFunc(v.Nodes, func(n clusterdir.Node) bool { return v.IsOldServer(cluster, n) })
	if cluster.Adopted && (hasOldServers || !v.IsEstablished()) {
		return nil
	}
	renewal := keys.PlanRenewal(r)
	if _, isGroup := r.Provider.(Applier); !isGroup && !renewal.IsDue {
		return nil
	}
	return renewal.Steps
}
