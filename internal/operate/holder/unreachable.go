package holder

import (
	"cmp"
	"net"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// SkipReason is why a machine of a cluster's directory needs no share, so that it does not make an unsealing fail.
type SkipReason int

// The reasons. Zero means that the machine counts.
const (
	// OldServer is a server from before the cluster was adopted. It has no agent.
	OldServer SkipReason = iota + 1
	// LeftOut is a machine that a recovery has removed from the Raft configuration.
	LeftOut
	// NotStarted is an unreachable machine that no node knows as a member, as during a restore.
	NotStarted
)

// SkipReasons returns the targets that do not count. All count if the user has named them, or if all have failed. adopted
// contains the hosts of the nodes of an adopted cluster, and is empty for any other cluster.
func (u *Unsealer) SkipReasons(targets []*Target, adopted []string) map[*Target]SkipReason {
	succeeds := func(t *Target) bool { return t.Err == nil }
	if len(u.Only) > 0 || !slices.ContainsFunc(targets, succeeds) {
		return nil
	}
	isMember := map[string]bool{}
	for _, t := range targets {
		for _, m := range cmp.Or(t.Status.Members, &operator.Members{}).List {
			isMember[m.Host] = true
		}
	}
	recoveries := u.Session.Recoveries()
	reasons := map[*Target]SkipReason{}
	for _, t := range targets {
		host, _, _ := net.SplitHostPort(t.Node.Address)
		isUnreachable := t.Err != nil && t.Status.NodeID == "" && !nodeclient.MayBeAlive(t.Err)
		isOldServer := len(adopted) > 0 && !slices.Contains(adopted, host)
		switch {
		case isUnreachable && isOldServer:
			reasons[t] = OldServer
		case recoveries.Excludes(t.Status.NodeID), isUnreachable && recoveries.ExcludesHost(host):
			reasons[t] = LeftOut
		case isUnreachable && !isMember[host]:
			reasons[t] = NotStarted
		}
	}
	return reasons
}

// WouldGive reports whether a plan gives the share to any server or TPM, now or later.
func (u *Unsealer) WouldGive(targets []*Target) bool {
	getsShare := func(t *Target) bool { return t.Due() || t.Enrolment != nil }
	return u.Stays || slices.ContainsFunc(targets, getsShare)
}
