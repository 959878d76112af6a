package rollout

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/vault"
)

// await waits for a new member that runs the target, is a healthy voter and passes. A node that does not pass does not join; if it has the address
// of the machine that it replaces, its agent is queried there for the reason.
func (r *run) await(ctx context.Context, before Cluster, replaces *removed) error {
	var failingSince time.Time
	holders := r.holdersPart(ctx)
	atOldAddress, stop := r.watchNode(ctx, replaces)
	defer stop()
	return r.until(ctx, func(ctx context.Context, c Cluster) (string, error) {
		m, joined := newcomer(before, c)
		if joined {
			stop() // The cluster has its report
		} else {
			if m.Node = atOldAddress(); m.Root != r.Target.Root || m.NodeID == replaces.ID {
				return "no new node has joined" + holders, nil
			}
			m.ID = "the node at " + replaces.Host
		}
		switch {
		case m.AgentError != nil:
			return fmt.Sprintf("%s: %v", m.ID, hints.Render(m.AgentError)), nil
		case m.Root != r.Target.Root:
			return "", fmt.Errorf("%s has joined with the wrong image: %s, root hash %s, want %s: update the image in what creates the machines", m.ID, describe(m), m.Root, r.Target.Root)
		case joined && !r.Target.allowsConfig(m.Node):
			return "", fmt.Errorf("%s has joined with another node.hcl than the rollout expects: update node.hcl in what creates the machines", m.ID)
		case !m.Passes():
			if failingSince.IsZero() {
				failingSince = time.Now()
			}
			if time.Since(failingSince) >= r.Settle {
				return "", &failing{m}
			}
			return m.ID + " does not pass verification yet" + because(m.Failed), nil
		case len(m.Join.Obstacles) > 0 && r.Target.unfitness(m) != "":
			return "", errors.New(r.Target.unfitness(m))
		case !joined && m.Join.Reason != "":
			return m.ID + " passes verification, but has not joined yet: " + m.Join.Reason + holders, nil
		case !joined:
			return m.ID + " passes verification, but has not joined yet", nil
		case r.InPlace != nil && r.isSealed(ctx, m):
			return m.ID + " runs the image, and is sealed", nil
		case !m.serves():
			return m.ID + " has joined, but is not a healthy voter yet", nil
		}
		r.Print(fmt.Sprintf("%s (%s) has joined and passes verification", m.ID, describe(m)))
		return "", nil
	})
}

// holdersPart says what the key holders must do for a new node, whose own report is often out of reach until it has joined.
// It is empty unless the seal is known to be shamir.
func (r *run) holdersPart(ctx context.Context) string {
	var seal vault.SealStatus
	if err := r.Cluster.Read(ctx, "sys/seal-status", &seal); err != nil || seal.Type != "shamir" {
		return ""
	}
	return " (the key holders unseal new nodes with imagebuild unseal --wait --new-nodes)"
}

// watchNode queries the agent at a machine's address until stop is called; latest returns the last result. It does so in the background, because
// in a cloud the new node has another address, and each request to the old one takes until its timeout.
func (r *run) watchNode(ctx context.Context, at *removed) (latest func() Node, stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var last atomic.Pointer[Node]
	last.Store(&Node{})
	var watching sync.WaitGroup
	watching.Go(func() {
		if at == nil {
			return
		}
		for range wait.Every(r.Interval).Attempts(ctx) {
			last.Store(new(r.Cluster.Node(ctx, at.Host)))
		}
	})
	return func() Node { return *last.Load() }, func() { cancel(); watching.Wait() }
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
func (r *run) until(ctx context.Context, look func(context.Context, Cluster) (waitsFor string, err error)) error {
	return r.untilWithin(ctx, r.Timeout, look)
}

func (r *run) untilWithin(ctx context.Context, limit time.Duration, look func(context.Context, Cluster) (string, error)) error {
	return r.poll(ctx, limit, func(ctx context.Context) (string, error) {
		c, err := getClusterExcept(ctx, r.Cluster, r.Target.Foreign)
		if err != nil {
			return hints.Render(err), nil
		}
		return look(ctx, c)
	})
}

// poll calls try until that returns nothing to wait for.
func (r *run) poll(ctx context.Context, limit time.Duration, try func(context.Context) (waitsFor string, err error)) error {
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("timed out after %s", limit))
	defer cancel()
	last := ""
	for range wait.Every(r.Interval).Attempts(ctx) {
		waits, err := try(ctx)
		if err != nil || waits == "" {
			return err
		}
		// After the timeout the previous reason is more useful than a cancelled request.
		if waits != last && (ctx.Err() == nil || last == "") {
			r.Print("waiting: " + waits)
			last = waits
		}
	}
	return fmt.Errorf("%s (%w)", last, context.Cause(ctx))
}
