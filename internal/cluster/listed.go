package cluster

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/vault"
)

// listed waits until this node is a member: with a token, until the active node lists it as a voter; without one, until its
// server is connected to an active node.
func (j *Joiner) listed(ctx context.Context, p *pass) (State, error) {
	var next State
	err := until(ctx, j.Limits.Listed, j.Limits.Pace/2, 5*j.Limits.Pace, func(ctx context.Context) (bool, error) {
		own, err := readState(ctx, j.server)
		switch {
		case err != nil:
			err = failed(serverLogHint, "the local server stopped responding: %s", vault.Reason(err))
		case own.removed && !p.staleRemoval:
			err = j.removed(ctx, p, own)
			return err != nil, err
		case !own.initialized || own.sealed:
			next = API
			return true, nil
		case !j.Origin().IsOwn(own.clusterID): // A sealed server did not show its id.
			p.own = own
			next = Local
			return true, nil
		case own.leader == "" && !own.active:
			err = failed(contactHint, "this node knows no active node")
		case !own.healthy || own.removed:
			err = failed(contactHint, "this node has no connection to the active node")
		default:
			j.update(func(s *Status) { s.Leader = own.leader })
			var voter bool
			next, voter, err = j.membership(ctx, p)
			if err == nil && next == Ready {
				err = j.contact(ctx, own)
			}
			if err == nil {
				j.update(func(s *Status) { s.Voter = voter })
				p.own = own
				return true, nil
			}
		}
		j.waiting(err)
		return false, err
	})
	if err != nil || next != Ready {
		return next, err
	}
	if p.own.reportsRemoved {
		j.Log.WarnContext(ctx, "this node is a member, but its server keeps reporting that it was removed: /v1/sys/health returns 530, /healthz does not", "issue", slowReplay)
	}
	j.markMember(p.own)
	j.followActiveLineage(ctx, p.own)
	j.noteSeal(p.own)
	return Ready, j.fitToServe(ctx, p.own)
}

// membership looks this node up in the Raft configuration, through the local server.
func (j *Joiner) membership(ctx context.Context, p *pass) (next State, voter bool, err error) {
	if !j.Session.Possible() {
		return Ready, false, nil
	}
	if time.Now().Before(j.vote.next) {
		return "", false, notVoter()
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	if err := j.Session.Keep(ctx, j.server); err != nil && !j.Session.HasToken() {
		j.Log.WarnContext(ctx, "cannot confirm the membership: there is no token", "error", err)
		return Ready, false, nil
	}
	members, err := j.server.RaftConfiguration(ctx, j.Session.Reveal())
	if err != nil {
		j.Session.renewIfRefused(err)
		if vault.StatusCode(err) == http.StatusForbidden {
			j.Log.WarnContext(ctx, "cannot confirm the membership: the token may not list the members", "error", vault.Reason(err))
			return Ready, false, nil
		}
		if vault.StatusCode(err) == http.StatusTooManyRequests { // a rate limit reaches all nodes at once
			j.Log.WarnContext(ctx, "cannot confirm the membership: the request exceeds a rate limit", "error", vault.Reason(err))
			return Ready, false, nil
		}
		return "", false, failed("", "cannot list the members: %s", vault.Reason(err))
	}
	i := slices.IndexFunc(members, func(m vault.RaftServer) bool { return m.ID == j.Identity.NodeID })
	switch {
	case i < 0:
		// OpenBao does not report itself as removed.
		return "", false, refuse("if it was removed, "+resetHint, "the active node does not list this node (%s)", j.Identity.NodeID)
	case members[i].Voter:
		j.vote = awaitedVote{}
		return Ready, true, nil
	case j.Identity.Zone != "":
		return Ready, false, nil // autopilot gives a vote to one member of each redundancy zone only
	case j.NonVoters && !p.promoted:
		return Promote, false, nil // also after a crash between join and promotion
	}
	j.vote.missing(time.Now())
	return "", false, notVoter()
}

func notVoter() error {
	return failed("autopilot promotes it when it has been stable for server_stabilization_time", "this node is not a voter yet")
}

const (
	// usualVoteTime is how long autopilot usually takes at most to make a node a voter.
	usualVoteTime = 30 * time.Second
	// slowestVoteInterval is between requests of a node that has been waiting for its vote for a long time.
	slowestVoteInterval = time.Minute
)

// awaitedVote slows down the requests of a node that stays a non-voter, since each of them is in the audit log.
type awaitedVote struct{ since, next time.Time }

func (v *awaitedVote) missing(now time.Time) {
	if v.since.IsZero() {
		v.since = now
	}
	v.next = now.Add(patience(now.Sub(v.since)-usualVoteTime, 0, slowestVoteInterval))
}

// promote checks the running host once more and makes it a voter.
func (j *Joiner) promote(ctx context.Context, p *pass) (State, error) {
	if err := j.passesRun(ctx); err != nil {
		return "", err
	}
	limited, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	err := forwarded(limited, j.Limits.Pace, func(ctx context.Context) error {
		return j.server.Write(ctx, "sys/storage/raft/promote", j.Session.Reveal(), map[string]string{"server_id": j.Identity.NodeID}, nil)
	})
	// "not a non-voter": it was promoted in an earlier pass, and autopilot has not made it a voter yet.
	if err != nil && !strings.Contains(vault.Reason(err), "not a non-voter") {
		return "", failed(tokenHint(err), "cannot promote this node: %s", vault.Reason(err))
	}
	p.promoted = true
	j.Log.InfoContext(ctx, "verified as a non-voter: promoted")
	return Listed, wait.Sleep(ctx, wait.Jitter(j.Limits.Pace))
}

// markMember writes the member mark, without which lost data is not recognized later. It keeps the cluster's id in the
// mark current, because a restore changes it.
func (j *Joiner) markMember(own serverState) {
	current := mark{NodeID: j.Identity.NodeID, Cluster: own.clusterID, At: time.Now().UTC().Truncate(time.Second)}
	var err error
	old, _ := j.Origin().mark(memberMark) // A damaged mark is replaced.
	switch {
	case old == nil:
		err = j.marks.write(memberMark, current)
	case current.Cluster != "" && current.Cluster != old.Cluster:
		current.At = old.At
		if old.Cluster != "" {
			err = j.noteOtherData()
		}
		err = errors.Join(err, j.marks.write(memberMark, current))
	}
	if err == nil {
		err = j.marks.remove(expectedMark)
	}
	if err != nil && !j.markFailed {
		j.Log.Warn("cannot write the member mark", "error", err)
	}
	j.markFailed = err != nil
}

// watch returns when this node is not a healthy member any more.
func (j *Joiner) watch(ctx context.Context) {
	misses := 0
	var log followedLog
	for {
		j.sleep(ctx, watchInterval)
		if ctx.Err() != nil {
			return
		}
		own, err := readState(ctx, j.server)
		if err != nil && j.stoppedAsRemoved() {
			return
		}
		if err == nil && (!own.initialized || !j.Origin().IsOwn(own.clusterID)) {
			return
		}
		if err == nil && !own.sealed && !own.removed && (own.active || own.leader != "" && own.healthy) && j.stillInContact(ctx, own, &log) == nil {
			misses = 0
			j.update(func(s *Status) { s.Leader = own.leader })
			j.noteSeal(own)
			j.markMember(own)
			j.followActiveLineage(ctx, own)
			if j.fitToServe(ctx, own) != nil {
				return
			}
			j.freeLockOfEarlierStart(ctx)
			j.repairAudit(ctx, own)
			continue
		}
		// Not at the first failure: an election takes seconds.
		if misses++; misses >= 2 || err == nil && (own.removed || own.sealed) {
			return
		}
	}
}
