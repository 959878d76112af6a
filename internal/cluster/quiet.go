package cluster

import (
	"context"
	"encoding/json"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster/leftout"
	"github.com/strongroom/strongroom/internal/node"
)

const (
	// QuietEndpoint is where an agent serves its [QuietWatch] to the other members.
	QuietEndpoint = "/quiet"
	// quietInterval is between two looks, none of which is in the audit log. A look counts for quietValidFor.
	quietInterval = 30 * time.Second
	quietValidFor = 3 * quietInterval
	// longestReuse is after how long a question is repeated even in a quiet cluster.
	longestReuse = 12 * time.Hour
	// agentsLifetime is for how long the hosts and the CAs of the other agents are kept.
	agentsLifetime = 6 * time.Hour
)

// QuietWatch finds out since when the cluster has been quiet: nobody but the nodes has sent a request, the active node and
// its data are the same, and all members follow it. The server's answers cannot have changed since then, so the agent
// need not add more questions to the audit log. In any doubt, the cluster is not quiet.
//
// The active node reads this from its audit log, and the standbys ask its agent.
type QuietWatch struct {
	// LastRequest returns when the local server has last had a request that can have changed an answer, or new data. It
	// returns the present if it cannot tell.
	LastRequest func(activeSince time.Time) time.Time
	// Connect returns the node's joiner, and the agents of the others.
	Connect func(context.Context) (*Joiner, *Agents, error)

	last atomic.Pointer[quietLook]

	joiner      *Joiner
	agents      *Agents
	connectedAt time.Time
	members     []string // the other members' hosts
	membersAt   time.Time
	doubtedAt   time.Time // of the active node's last look that was not conclusive
}

// quietLook is the result of a look.
type quietLook struct {
	at      time.Time
	since   time.Time // zero: the cluster is not quiet
	follows bool      // this node is a standby that is connected to the active node
}

// quietReport is the response at [QuietEndpoint]. It has a duration, because the members' clocks may differ.
type quietReport struct {
	Seconds int64 `json:"quiet_seconds"`
	Follows bool  `json:"follows"`
}

// Run looks until the context ends.
func (w *QuietWatch) Run(ctx context.Context) {
	for range wait.Every(quietInterval).Attempts(ctx) {
		look := w.look(ctx)
		look.at = time.Now()
		w.last.Store(&look)
	}
}

func (w *QuietWatch) current() quietLook {
	if last := w.last.Load(); last != nil && time.Since(last.at) < quietValidFor {
		return *last
	}
	return quietLook{}
}

// Unchanged reports whether an answer that the server gave at a time still holds.
func (w *QuietWatch) Unchanged(asked time.Time) bool {
	since := w.current().since
	return !since.IsZero() && asked.After(since) && time.Since(asked) < longestReuse
}

func (w *QuietWatch) ServeHTTP(response http.ResponseWriter, _ *http.Request) {
	look := w.current()
	report := quietReport{Follows: look.follows}
	if !look.since.IsZero() {
		report.Seconds = int64(time.Since(look.since).Seconds())
	}
	response.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(response).Encode(report) // The client asks again.
}

func (w *QuietWatch) look(ctx context.Context) quietLook {
	own, err := w.readState(ctx)
	if err == nil && own.active {
		return quietLook{since: w.quietSince(ctx, own)}
	}
	w.doubtedAt = time.Now()
	isStandby := err == nil && !own.sealed && !own.removed && own.leaderCluster != "" && own.healthy
	if !isStandby || !own.reportsConnection && !w.joiner.server.Forwards(ctx) {
		return quietLook{}
	}
	look := quietLook{follows: true}
	if active := w.agents.quiet(ctx, node.Host(own.leaderCluster)); active.Seconds > 0 {
		look.since = time.Now().Add(-time.Duration(active.Seconds) * time.Second)
	}
	return look
}

func (w *QuietWatch) readState(ctx context.Context) (serverState, error) {
	if w.agents == nil || time.Since(w.connectedAt) > agentsLifetime {
		joiner, agents, err := w.Connect(ctx)
		if err != nil {
			return serverState{}, err
		}
		if w.agents != nil {
			w.agents.Close()
		}
		w.joiner = joiner
		w.agents = agents
		w.connectedAt = time.Now()
	}
	own, err := readState(ctx, w.joiner.server)
	mayHaveNewName := err != nil && time.Since(w.connectedAt) > longestInterval
	if mayHaveNewName {
		w.connectedAt = time.Time{}
	}
	return own, err
}

// quietSince is the look of the active node. It returns the zero time if the cluster is not quiet.
func (w *QuietWatch) quietSince(ctx context.Context, own serverState) time.Time {
	activeSince, err := time.Parse(time.RFC3339, own.activeTime)
	since := later(activeSince, w.LastRequest(activeSince))
	isBusy := time.Since(since) < quietInterval
	if err != nil || isBusy {
		return time.Time{}
	}
	if !w.knowsMembers(ctx, since) || !w.allFollow(ctx) {
		w.doubtedAt = time.Now()
		return time.Time{}
	}
	return later(since, w.doubtedAt)
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// knowsMembers lists the members again if they may have changed, but not more often than the other questions are asked.
// Autopilot removes a dead member without a request.
func (w *QuietWatch) knowsMembers(ctx context.Context, lastRequest time.Time) bool {
	const soonest = 5 * time.Minute
	const soonestAfterDoubt = 30 * time.Minute
	age := time.Since(w.membersAt)
	isOutdated := w.members == nil || w.membersAt.Before(lastRequest)
	mayHaveShrunk := w.membersAt.Before(w.doubtedAt) && age > soonestAfterDoubt
	if !isOutdated && !mayHaveShrunk {
		return true
	}
	if age < soonest || !w.joiner.Session.HasToken() {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	w.membersAt = time.Now()
	servers, err := w.joiner.server.RaftConfiguration(ctx, w.joiner.Session.Reveal())
	if err != nil {
		w.members = nil
		return false
	}
	w.members = []string{}
	for _, s := range servers {
		if s.ID != w.joiner.Identity.NodeID {
			w.members = append(w.members, leftout.Host(s.Address))
		}
	}
	return true
}

func (w *QuietWatch) allFollow(ctx context.Context) bool {
	for _, host := range w.members {
		if !w.agents.quiet(ctx, host).Follows {
			return false
		}
	}
	return true
}

// quiet returns the zero report if an agent does not answer.
func (a *Agents) quiet(ctx context.Context, host string) (report quietReport) {
	c, isOther := a.others([]string{net.JoinHostPort(host, a.port)})[host]
	if !isOther {
		return quietReport{}
	}
	content, err := a.get(ctx, a.clientFor(c), host, QuietEndpoint)
	if err != nil || json.Unmarshal(content, &report) != nil {
		return quietReport{}
	}
	return report
}
