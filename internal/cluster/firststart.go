package cluster

import (
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
)

const (
	blockedHint     = "read its console, or its /report; if it has never been a member and cannot be repaired, terminate it"
	replacementHint = "start the members that are stopped, or restore a backup if they are lost; " +
		"only a new cluster needs a bootstrap block in node.hcl, or operator init"
)

// awaitFirstStart reports why there is no cluster yet, and returns that as a refusal.
func (j *Joiner) awaitFirstStart(all []checked) *Refusal {
	j.state = NoneYet
	refusal := failed("initialize the first node: give it a bootstrap block in node.hcl, or run operator init", "there is no cluster yet: %s", noLeader(all).Reason)
	mayReplaceMembers := j.Identity.Bootstrap == nil && onlyDiscovers(j.Identity)
	if mayReplaceMembers {
		refusal = failed(replacementHint, "no running instance has a cluster's data: %s", noLeader(all).Reason)
	}
	if blockers := j.blockers(all); len(blockers) > 0 {
		j.state = Blocked
		refusal = failed(blockedHint, "the first start waits for an instance that may have a cluster's data: %s", strings.Join(blockers, "; "))
	}
	j.update(func(s *Status) { s.State, s.Reason, s.Hint = j.state, refusal.Reason, refusal.hint })
	return refusal
}

// blockers describes the discovered instances that have kept the bootstrap waiting for longer than a boot takes.
func (j *Joiner) blockers(all []checked) []string {
	if j.Identity.Bootstrap == nil || !onlyDiscovers(j.Identity) {
		return nil
	}
	var blockers []string
	since := map[string]time.Time{}
	for _, c := range all {
		if !c.isUnreachable() {
			continue
		}
		first, known := j.unreachableSince[c.address]
		if !known {
			first = time.Now()
		}
		since[c.address] = first
		if time.Since(first) > j.Limits.API {
			blockers = append(blockers, c.address+" "+c.problem.text)
		}
	}
	j.unreachableSince = since
	return blockers
}

// onlyDiscovers reports whether the cloud alone names the other members. It never names this node.
func onlyDiscovers(id node.Identity) bool {
	return id.Join.AutoJoin != "" && len(id.Join.Leaders) == 0 && id.Join.SRV == ""
}

// isUnreachable reports whether nothing accepts a connection at the candidate's address.
func (c checked) isUnreachable() bool {
	return c.problem != nil && !c.problem.final && !c.unclear && c.client == nil
}

// UnreachableMinorityError is the error of [Others] if most of the discovered instances are uninitialised, and the rest
// accept no connection.
type UnreachableMinorityError struct{ Err error }

func (e UnreachableMinorityError) Error() string { return e.Err.Error() }

// ErrorHint is for package hints.
func (e UnreachableMinorityError) ErrorHint() string { return hints.Of(e.Err) }

// bootstrapTime is how long a new cluster may take to get the logins and policies of its nodes.
const bootstrapTime = 3 * time.Minute

// noLogin returns the refusal of a node that the active node does not let in, or not far enough.
func noLogin(hint, reason string) *Refusal {
	r := failed(hint, "%s", reason)
	r.lacksLogin = true
	return r
}

// mayAwaitBootstrap reports whether a refusal may only mean that the first node is still setting the cluster up.
func (j *Joiner) mayAwaitBootstrap(r *Refusal) bool {
	if !r.lacksLogin {
		return false
	}
	if j.lacksLoginSince.IsZero() {
		j.lacksLoginSince = time.Now()
	}
	return time.Since(j.lacksLoginSince) < bootstrapTime
}
