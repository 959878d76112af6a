package cluster

import (
	"context"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster/failover"
	"github.com/strongroom/strongroom/internal/vault"
)

// Each assessment adds some kilobytes to the audit log, so a member repeats it rarely.
const (
	assessInterval = time.Hour
	// obstacleInterval is the longest interval while there is an obstacle, which somebody may be removing.
	obstacleInterval = 10 * time.Minute
	// assessTries is how often a new node asks before it joins without an answer.
	assessTries = 3
)

// assessment is the last comparison of this node with what its cluster needs.
type assessment struct {
	obstacles []failover.Obstacle
	since     time.Time // when they have changed
	next      time.Time
	cleanAt   time.Time // when it began, if it has found no obstacle
	leader    string    // cluster address of the active node at that time
}

// fatal returns the first fatal obstacle.
func (a assessment) fatal() (o failover.Obstacle, found bool) {
	i := slices.IndexFunc(a.obstacles, func(o failover.Obstacle) bool { return o.Fatal })
	if i < 0 {
		return o, false
	}
	return a.obstacles[i], true
}

// assess finds out what would go wrong if this node became active. What the token may not read is no obstacle, and is
// reported as unchecked. After an error the last result stays.
func (j *Joiner) assess(ctx context.Context, client *vault.Client) error {
	if j.Abilities == nil {
		return nil
	}
	a, unchecked := &j.assessed, failover.Kinds
	began := time.Now()
	a.cleanAt = time.Time{}
	var found []failover.Obstacle
	if j.Session.HasToken() {
		limited, cancel := context.WithTimeout(ctx, changeTimeout)
		defer cancel()
		var needs failover.Needs
		err := forwarded(limited, j.Limits.Pace, func(ctx context.Context) (err error) {
			needs, err = failover.Read(ctx, failover.ReaderOf(client, j.Session.Reveal()))
			return err
		})
		if err != nil {
			a.next = time.Now().Add(loginInterval)
			return failed("", "cannot read what the cluster needs of its active node: %s", vault.Reason(err))
		}
		own := j.Abilities()
		own.Tolerate = j.Identity.Join.Tolerate
		found = needs.Obstacles(ctx, own) // without the limit, which the digests of large plugins could exceed each time
		found = j.withoutRemovedDevices(ctx, needs, own, found)
		unchecked = slices.DeleteFunc(slices.Clone(unchecked), func(k failover.Kind) bool {
			return needs.Unread[k] == "" || slices.Contains(own.Tolerate, string(k))
		})
	}
	for i, o := range found { // they contain texts of other machines
		found[i].Reason, found[i].Hint = page.Printable(o.Reason), page.Printable(o.Hint)
	}
	if !slices.Equal(found, a.obstacles) {
		a.obstacles, a.since = found, time.Now()
	}
	switch {
	case len(found) > 0:
		a.next = time.Now().Add(patience(time.Since(a.since), retryInterval, obstacleInterval))
	case !j.Session.HasToken():
		a.next = time.Now() // without a token it sends no request
	case len(unchecked) == len(failover.Kinds): // the token may have been revoked
		a.next = time.Now().Add(obstacleInterval)
	default:
		a.next = time.Now().Add(assessInterval)
		a.cleanAt = began
	}
	j.update(func(s *Status) { s.Obstacles, s.Unchecked = found, unchecked })
	return nil
}

// fitToJoin refuses the join if there is a fatal obstacle, because a voter can win the next election. Other obstacles
// are only reported: a cluster that lacks a member is in greater danger. For the same reason the node joins unchecked if
// the cluster does not say what it needs, as when its audit devices block every request.
func (j *Joiner) fitToJoin(ctx context.Context, client *vault.Client) error {
	err := wait.Every(5*j.Limits.Pace).Jittered().Times(assessTries).Retry(ctx, func() error { return j.assess(ctx, client) })
	if err != nil && ctx.Err() != nil {
		return ctx.Err()
	}
	if o, found := j.assessed.fatal(); found {
		return unfit("this node does not join, because it could not take over as the active node", o)
	}
	if err != nil {
		j.Log.WarnContext(ctx, "joining without a check whether this node could become active", "error", err)
		j.update(func(s *Status) { s.Unchecked = failover.Kinds })
	}
	return nil
}

// fitToServe returns an error if a member must not report that it is ready. The active node always may, so that no
// finding takes all members out of their load balancer.
func (j *Joiner) fitToServe(ctx context.Context, own serverState) error {
	a := &j.assessed
	_, wasFatal := a.fatal()
	isOutdated := !time.Now().Before(a.next) && !j.Session.Unchanged(a.cleanAt)
	due := isOutdated || a.leader != own.leaderCluster
	if due || wasFatal && !own.active {
		a.leader = own.leaderCluster
		if err := j.assess(ctx, j.server); err != nil {
			j.Log.WarnContext(ctx, "cannot tell whether this node could become active", "error", err)
		}
	}
	if o, found := a.fatal(); found && !own.active {
		return unfit("this node could not take over as the active node", o)
	}
	return nil
}

func unfit(consequence string, o failover.Obstacle) *Refusal {
	return &Refusal{Kind: ByJoin, Reason: consequence + ": " + o.Reason, hint: o.Hint, unfit: true}
}
