package rollout

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/check"
)

// API is the API of a cluster that a rollout needs. [Source] implements it.
type API interface {
	Look(context.Context) (Cluster, error)
	Node(ctx context.Context, host string) Member // called concurrently with Look
	StepDown(context.Context, Member) error
	RemovePeer(context.Context, Member) error
}

// Rollout replaces every node that runs another image than the target's.
type Rollout struct {
	Cluster API
	Target  Target
	Size    int // required number of members; 0: the current number
	// Replace destroys the machine of a member that was removed from the cluster, and starts a new one from the target image. It may return before
	// the new one is up.
	Replace  func(context.Context, Member) error
	Timeout  time.Duration // timeout of each wait: for the cluster to be healthy, and for the new node to join and pass
	Settle   time.Duration // how long a new node may fail verification while its server is starting
	Interval time.Duration // interval between two queries of the cluster
	Print    func(string)  // called with each step, for people
}

// Run replaces one node after the other, and stops at the first new one that does not pass. It keeps no state: after an error another Run continues
// from the state of the cluster.
func (r *Rollout) Run(ctx context.Context) error {
	for first := true; ; first = false {
		c, err := r.awaitReady(ctx, first)
		if err != nil {
			return err
		}
		order := c.Order(r.Target)
		if len(order) == 0 {
			r.Print(fmt.Sprintf("all %d nodes run %s and pass verification", len(c.Members), r.Target.Version))
			return nil
		}
		if err := r.replace(ctx, c, order[0]); err != nil {
			return err
		}
	}
}

// awaitReady waits until the cluster can lose the next node to replace, or, if none is left, until all nodes are healthy voters and pass. first is true before
// anything was changed.
func (r *Rollout) awaitReady(ctx context.Context, first bool) (Cluster, error) {
	var seen Cluster
	err := r.until(ctx, r.Timeout, func(c Cluster) (string, error) {
		seen = c
		if r.Size == 0 {
			r.Size = len(c.Members)
		}
		if err := r.checkNew(c); err != nil {
			return "", err
		}
		order := c.Order(r.Target)
		if len(order) == 0 {
			return strings.Join(c.problems(r.Size), "; "), nil
		}
		if r.Size == 1 {
			return "", fmt.Errorf("%s is the only member: replacing it would destroy the cluster", order[0].ID)
		}
		if len(c.Members) != r.Size {
			return fmt.Sprintf("the cluster has %d of %d members", len(c.Members), r.Size), nil
		}
		for _, m := range c.Members {
			if m.Healthy && m.AgentError != nil {
				return fmt.Sprintf("%s: %v", m.ID, m.AgentError), nil
			}
		}
		if err := c.canLose(order[0]); err != nil {
			return err.Error(), nil
		}
		return "", nil
	})
	if err != nil && first {
		err = fmt.Errorf("nothing was changed: %w", err)
	}
	return seen, err
}

// checkNew returns an error if a member with the new image does not pass: then no more nodes should get that image.
func (r *Rollout) checkNew(c Cluster) error {
	for _, m := range c.Members {
		if m.Root == r.Target.Root && m.AgentError == nil && m.Verdict == check.Fail {
			return &failing{m}
		}
	}
	return nil
}

// failing is the error of a node with the new image that does not pass.
type failing struct{ Member }

func (f *failing) Error() string {
	return fmt.Sprintf("%s runs the new image and does not pass verification%s", f.ID, because(f.Failed))
}

// replace removes one node and waits for its replacement. An active node only steps down: then it is a standby, which Run handles next.
func (r *Rollout) replace(ctx context.Context, before Cluster, old Member) error {
	if old.Active && len(before.Members) > 1 {
		r.Print(old.ID + " is the active node: stepping down")
		if err := r.Cluster.StepDown(ctx, old); err != nil {
			return fmt.Errorf("cannot make %s step down: %w", old.ID, err)
		}
		return r.until(ctx, r.Timeout, func(c Cluster) (string, error) {
			if m, ok := c.find(old.ID); ok && m.Active {
				return old.ID + " is still the active node", nil
			}
			return "", nil
		})
	}
	r.Print(fmt.Sprintf("removing %s (%s) from the cluster", old.ID, describe(old)))
	removeErr := r.Cluster.RemovePeer(ctx, old)
	if err := r.until(ctx, r.Timeout, func(c Cluster) (string, error) {
		if _, listed := c.find(old.ID); listed {
			return old.ID + " is still a member", nil
		}
		return "", nil
	}); err != nil {
		return fmt.Errorf("cannot remove %s from the cluster: %w", old.ID, errors.Join(removeErr, err))
	}
	r.Print("replacing the machine of " + old.ID)
	if err := r.Replace(ctx, old); err != nil {
		return fmt.Errorf("%s was removed from the cluster, but cannot be replaced: %w", old.ID, err)
	}
	var came Member
	err := r.await(ctx, before, old, &came)
	if err != nil {
		return fmt.Errorf("replacement of %s: %w", old.ID, err)
	}
	r.Print(fmt.Sprintf("%s (%s) has joined and passes verification", came.ID, describe(came)))
	return nil
}

// await waits for a new member that has the target image, is a healthy voter and passes. A node that does not pass does not join; if it has the address
// of the node that it replaces, its agent is queried there for the reason.
func (r *Rollout) await(ctx context.Context, before Cluster, old Member, came *Member) error {
	var failingSince time.Time
	atOldAddress, stop := r.watchNode(ctx, old.Host)
	defer stop()
	return r.until(ctx, r.Timeout, func(c Cluster) (string, error) {
		m, joined := newcomer(before, c)
		if joined {
			stop() // Look has its report
		} else {
			if m = atOldAddress(); m.Root != r.Target.Root {
				return "no new node has joined", nil
			}
			m.ID = "the node at " + old.Host
		}
		*came = m
		switch {
		case m.AgentError != nil:
			return fmt.Sprintf("%s: %v", m.ID, m.AgentError), nil
		case m.Root != r.Target.Root:
			return "", fmt.Errorf("%s has joined with the wrong image: %s, root hash %s, want %s: update the image in what creates the machines", m.ID, describe(m), m.Root, r.Target.Root)
		case !m.Passes():
			if failingSince.IsZero() {
				failingSince = time.Now()
			}
			if time.Since(failingSince) >= r.Settle {
				return "", &failing{m}
			}
			return m.ID + " does not pass verification yet" + because(m.Failed), nil
		case !joined:
			return m.ID + " passes verification, but has not joined yet", nil
		case !m.Voter || !m.Healthy:
			return m.ID + " has joined, but is not a healthy voter yet", nil
		}
		return "", nil
	})
}

// watchNode queries the agent at a host until stop is called; latest returns the last result. It does so in the background, because in a cloud the
// new node has another address, and each request to the old one takes until its timeout.
func (r *Rollout) watchNode(ctx context.Context, host string) (latest func() Member, stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var last atomic.Pointer[Member]
	last.Store(&Member{})
	var watching sync.WaitGroup
	watching.Go(func() {
		for ctx.Err() == nil {
			last.Store(new(r.Cluster.Node(ctx, host)))
			select {
			case <-ctx.Done():
			case <-time.After(r.Interval):
			}
		}
	})
	return func() Member { return *last.Load() }, func() { cancel(); watching.Wait() }
}

// newcomer returns the new member, if there is one.
func newcomer(before, now Cluster) (Member, bool) {
	for _, m := range now.Members {
		if _, known := before.find(m.ID); !known {
			return m, true
		}
	}
	return Member{}, false
}

// until queries the cluster until look returns nothing to wait for. The error of a timeout has the last reason.
func (r *Rollout) until(ctx context.Context, timeout time.Duration, look func(Cluster) (waitsFor string, err error)) error {
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("timed out after %s", timeout))
	defer cancel()
	last, printed := "", ""
	for {
		c, err := r.Cluster.Look(ctx)
		if err != nil {
			if ctx.Err() == nil { // the previous reason is more useful than a cancelled request
				last = err.Error()
			}
		} else {
			waits, err := look(c)
			if err != nil {
				return err
			}
			if waits == "" {
				return nil
			}
			last = waits
		}
		if last != printed && last != "" {
			r.Print("waiting: " + last)
			printed = last
		}
		select {
		case <-ctx.Done():
			if last == "" {
				return context.Cause(ctx)
			}
			return fmt.Errorf("%s (%w)", last, context.Cause(ctx))
		case <-time.After(r.Interval):
		}
	}
}

func describe(m Member) string {
	if strings.TrimSpace(m.Image) == "" {
		return "an unknown image"
	}
	return m.Image
}
