package quorum

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
)

// A member fails its health check before it goes. The request for that is the lock, which names the member and contains
// a random id. A GET with that id only makes the member's agent read the lock. So nobody drains a node without access
// to the lock, not even by a lock that was left behind, and a drain ends when the lock expires.

const (
	// DrainPath is the agent's endpoint. Its parameter id is that of the lock.
	DrainPath = "/drain"
	// NoticeTime is how long a load balancer may go on using a node after its last successful probe: two probes at
	// intervals of five seconds, and two seconds to act on them.
	NoticeTime = 12 * time.Second

	// drainTimeout bounds the requests to an agent, which may be behind a firewall.
	drainTimeout = 5 * time.Second
	// lockReads is how often an agent is asked to read the lock, until it has seen the last write.
	lockReads = 4
	// heartbeatInterval is that of a standby, and so the usual duration of a roll call.
	heartbeatInterval = 5 * time.Second
)

// Drainer is implemented by an [API] that also reaches the members' agents. With any other, no member is drained.
type Drainer interface {
	// Drain makes a member's agent read the lock, and returns its response.
	Drain(ctx context.Context, m Member, id string) (DrainStatus, error)
}

// DrainStatus is the response at [DrainPath].
type DrainStatus struct {
	Draining bool `json:"draining"`
	// Seconds is the time until the load balancers have noticed. It is 0 if none uses the node.
	Seconds float64 `json:"seconds"`
}

// RequestDrain sends a request for [DrainPath], to which it adds the id.
func RequestDrain(client *http.Client, request *http.Request, id string) (DrainStatus, error) {
	var status DrainStatus
	request.URL.RawQuery = "id=" + id
	response, err := client.Do(request)
	if err != nil {
		return status, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return status, fmt.Errorf("its agent responds with %s", response.Status)
	}
	err = json.NewDecoder(io.LimitReader(response.Body, 1<<10)).Decode(&status)
	return status, err
}

// DrainOrder is what a member finds in the lock. The zero value means that it is not to be drained.
type DrainOrder struct {
	ID      string
	Until   time.Time // when the lock expires unless it is renewed
	Returns bool      // the member is only restarted
}

// DrainReader reads the lock for a member. Keep it between reads, because it measures the age of the lock.
type DrainReader struct {
	key Key[lock]
}

// Read returns the order for a member.
func (d *DrainReader) Read(ctx context.Context, api API, member string, expiry time.Duration) (DrainOrder, error) {
	d.key.API = api
	d.key.Name = "the lock"
	d.key.Path = LockPath
	if err := d.key.Read(ctx); err != nil {
		return DrainOrder{}, err
	}
	held := d.key.Value
	if held.Holder != member || held.Drain == "" {
		return DrainOrder{}, nil
	}
	return DrainOrder{ID: held.Drain, Until: d.key.Since().Add(expiry), Returns: held.Does != ""}, nil
}

// drain is the drain of one attempt. The zero value means that none was requested.
type drain struct {
	id      string
	member  Member
	noticed time.Time // by the load balancers
}

// awaitDrain returns nil when no load balancer uses the member any more, and the cluster can still lose it. It follows
// the step-down, because a load balancer that wants only the active node would have no other until then.
func (r *Removal) awaitDrain(ctx context.Context) error {
	_, reachesAgents := r.API.(Drainer)
	if !reachesAgents || r.Unlocked || r.KeepsServing {
		return nil
	}
	began := time.Now()
	s, err := GetState(ctx, r.API)
	if err != nil {
		return err
	}
	member, _ := r.afterStepDown(s).Find(r.Member)
	if !member.Healthy { // It fails its health check already, and its address may be another machine's by now.
		return nil
	}
	r.drain = drain{id: rand.Text(), member: member}
	if err := r.renew(ctx); err != nil {
		return err
	}
	if err := r.tellAgent(ctx, true); err != nil {
		// A node with a broken agent has to be removable.
		r.warnNotDrained(ctx, err)
		r.drain = drain{}
	}
	evidenceIsFresh := max(time.Since(began), r.drain.noticed.Sub(began)) <= rollCallLife
	if !evidenceIsFresh {
		if err := r.awaitNotice(ctx, heartbeatInterval); err != nil { // The roll call fills the rest of the time.
			return err
		}
		if err := r.check(ctx); err != nil {
			return err
		}
	}
	return r.awaitNotice(ctx, 0)
}

func (r *Removal) warnNotDrained(ctx context.Context, cause error) {
	warning := fmt.Sprintf("cannot take %s out of its load balancer first: %v", r.Member, hints.Render(cause))
	if r.Warn == nil {
		r.Log.WarnContext(ctx, warning)
		return
	}
	r.Warn("warning: " + warning)
}

// awaitNotice holds the lock until the load balancers need no more than the remaining time.
func (r *Removal) awaitNotice(ctx context.Context, remaining time.Duration) error {
	if time.Until(r.drain.noticed) <= remaining {
		return nil
	}
	return r.await(ctx, func(s State, _ time.Time, _ bool) (bool, error) {
		if err := r.allows(s); err != nil {
			return true, err
		}
		if time.Until(r.drain.noticed) <= remaining {
			return true, nil
		}
		return false, UnsafeError("a load balancer may still be using " + r.Member)
	})
}

// extendDrain follows a renewal of the lock. After a failure the drain lasts until a later one succeeds, or it expires.
func (r *Removal) extendDrain(ctx context.Context) {
	if r.drain.id != "" {
		_ = r.tellAgent(ctx, true)
	}
}

// endDrain follows the release of the lock. After a failure the drain expires.
func (r *Removal) endDrain(ctx context.Context) {
	if r.drain.id != "" {
		_ = r.tellAgent(ctx, false)
	}
	r.drain = drain{}
}

// tellAgent makes the agent read the lock until it has seen the last write, which a standby of OpenBao gets late.
func (r *Removal) tellAgent(ctx context.Context, draining bool) error {
	ctx, cancel := context.WithTimeout(ctx, drainTimeout)
	defer cancel()
	for range wait.Every(r.Pace).Times(lockReads).Attempts(ctx) {
		status, err := r.API.(Drainer).Drain(ctx, r.drain.member, r.drain.id)
		if err != nil {
			return err
		}
		if status.Draining == draining {
			remaining := time.Duration(status.Seconds * float64(time.Second))
			r.drain.noticed = time.Now().Add(min(remaining, NoticeTime))
			return nil
		}
	}
	return errors.New("its agent has not seen the lock")
}
