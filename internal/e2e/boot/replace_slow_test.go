//go:build boot && slow

package boot

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/vmcluster"
)

// replaceAndCut replaces a node, kills it as soon as its join has come to a state, and lets it boot again. It must become a
// member, or refuse and be replaced once more.
func replaceAndCut(t *testing.T, ctx context.Context, c *vmcluster.Cluster, name, state string, all []string) {
	t.Helper()
	r := replaceUntil(t, ctx, c, name, state)
	if err := c.Kill(name); err != nil {
		t.Fatal(err)
	}
	r.stop()
	<-r.booted // it may have come to a verdict before
	if err := c.Start(ctx, name); err != nil {
		t.Fatal(err)
	}
	r.requireMember(t, ctx, c, all)
}

// replacement is a node in whose place a fresh one joins.
type replacement struct {
	m      *vmcluster.Member
	old    string // the node id of the one before
	booted chan error
	stop   context.CancelFunc
}

// replaceUntil replaces a node until the fresh one's join has come to a state, or beyond it.
func replaceUntil(t *testing.T, ctx context.Context, c *vmcluster.Cluster, name, state string) replacement {
	t.Helper()
	m, err := c.Member(name)
	if err != nil {
		t.Fatal(err)
	}
	before, err := c.Peers(ctx)
	if err != nil {
		t.Fatal(err)
	}
	old, _ := m.PeerOf(before)
	replaced := m.Running()
	booting, cancel := context.WithCancel(ctx)
	t.Cleanup(cancel)
	r := replacement{m, old.NodeID, make(chan error, 1), cancel}
	go func() { r.booted <- c.Replace(booting, name) }()
	t.Logf("the join of %s is at %q", name, awaitJoinState(t, ctx, m, replaced, state))
	return r
}

// requireMember waits until the fresh node is a member under one new id. One that refuses, because the power went while its server
// wrote, is replaced once more.
func (r replacement) requireMember(t *testing.T, ctx context.Context, c *vmcluster.Cluster, all []string) {
	t.Helper()
	if torn := awaitMember(t, ctx, c, r.m); torn != "" {
		t.Logf("it refuses, and is replaced: %s", torn)
		if peers, err := c.Peers(ctx); err != nil || len(peers) > len(all) {
			t.Errorf("peers %+v, %v", peers, err)
		}
		if err := c.Replace(ctx, r.m.Name()); err != nil {
			t.Fatal(err)
		}
	}
	if err := c.AwaitMembers(ctx, all...); err != nil {
		t.Fatal(err)
	}
	requireReady(t, ctx, c, all...)
	requirePeers(t, ctx, c, all...)
	after, err := c.Peers(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if fresh, _ := r.m.PeerOf(after); fresh.NodeID == "" || fresh.NodeID == r.old {
		t.Errorf("the id was %q and is %q", r.old, fresh.NodeID)
	}
}

// awaitMember waits until a node's join is ready, or refused for what a power cut may do: then it gives the reason.
func awaitMember(t *testing.T, ctx context.Context, c *vmcluster.Cluster, m *vmcluster.Member) (torn string) {
	t.Helper()
	said := ""
	isReady := func() bool { return strings.HasPrefix(said, "ready: ") }
	isTorn := func() bool {
		return strings.HasPrefix(said, "refused: ") && strings.Contains(said, "lost power during a join")
	}
	eventually.Every(clusterPollInterval, c.Options().Timeout, func() bool {
		said = sayOf(ctx, c, m.Name())
		return isReady() || isTorn() || ctx.Err() != nil
	})
	if isTorn() {
		return said
	}
	if !isReady() {
		t.Fatalf("%s is no member: %q", m.Name(), said)
	}
	return ""
}

// sayOf is where a node's join is and what /healthz says of it; empty as long as the node or the cluster is not up.
func sayOf(ctx context.Context, c *vmcluster.Cluster, name string) string {
	n := c.Node(name)
	if n == nil || !c.Keys().Initialised() {
		return ""
	}
	asking, cancel := context.WithTimeout(ctx, 2*requestTimeout)
	defer cancel()
	_, body, err := n.Get(asking, c.Services().Telemetry, "/healthz")
	if err != nil {
		return ""
	}
	metrics, err := n.Metrics(asking)
	if err != nil {
		return ""
	}
	return vmcluster.StateSet(metrics, "hostcheck_join_state") + ": " + strings.TrimSpace(string(body))
}

// joinOrder are the states that a join passes, in their order.
var joinOrder = []string{"gate", "api", "local", "find", "none", "prove", "judge", "join", "unseal", "listed", "promote", "ready"}

// awaitJoinState waits until the join of a node that replaces another one has come to a state, or beyond it: states are
// short, and the lab looks from outside.
func awaitJoinState(t *testing.T, ctx context.Context, m *vmcluster.Member, replaced *imagelab.Node, state string) string {
	t.Helper()
	for ctx.Err() == nil {
		if n := m.Running(); n != nil && n != replaced {
			asking, cancel := context.WithTimeout(ctx, requestTimeout)
			metrics, err := n.Metrics(asking)
			cancel()
			if err == nil {
				if at := vmcluster.StateSet(metrics, "hostcheck_join_state"); slices.Index(joinOrder, at) >= slices.Index(joinOrder, state) {
					return at
				}
			}
		}
		time.Sleep(50 * time.Millisecond)
	}
	t.Fatalf("the join of %s does not come to %q: %v", m.Name(), state, context.Cause(ctx))
	return ""
}
