package rollout

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
)

// occupant is what has the address of a removed member. The user's command may find its machine by that address.
type occupant int

const (
	oldNode   occupant = iota + 1 // its agent reports the id of the removed member
	otherNode                     // a member has the address, or the agent there is that of another node
	unknown                       // no agent says who it is; a new machine that is still booting looks the same
)

func (r *run) occupantOf(ctx context.Context, c Cluster, gone removed) occupant {
	if slices.ContainsFunc(c.Members, func(m Member) bool { return m.Host == gone.Host }) {
		return otherNode
	}
	there := r.Cluster.Node(ctx, gone.Host)
	startedSince := r.removing != gone.ID && there.Root == r.Target.Root
	switch {
	case there.NodeID == gone.ID:
		return oldNode
	case there.NodeID != "", startedSince && there.AgentError == nil:
		return otherNode
	}
	return unknown
}

// decideMachine is the part of decide for a member that is no longer in the cluster c. It runs the command only where
// that cannot hit a successor. Silence at the old address is no proof of that once anybody may have started one.
func (r *run) decideMachine(ctx context.Context, c Cluster, gone removed) (next step, waitsFor string) {
	justRemoved := r.removing == gone.ID
	complete := len(c.Members) >= r.Size // so the successor is a member
	there := r.occupantOf(ctx, c, gone)
	withoutCommand := func(ctx context.Context) error { return r.finishReplacement(ctx, c, gone) }
	withCommand := func(ctx context.Context) error {
		// An earlier run may have destroyed a machine that is silent now, and the command may fail for that reason.
		mayBeGone := !justRemoved && there == unknown && r.Add != nil
		if err := r.runCommand(ctx, gone, mayBeGone); err != nil {
			return err
		}
		return r.finishReplacement(ctx, c, gone)
	}
	switch {
	case there == otherNode:
		r.Print(fmt.Sprintf("another node has the address of %s, so the command is not run for it", gone.ID))
		return withoutCommand, ""
	case justRemoved:
		return withCommand, ""
	case complete && r.Add == nil: // The command would start a further machine.
		r.Print(fmt.Sprintf("warning: %s has a successor, so the command is not run for it; check that its machine is gone", gone.ID))
		return withoutCommand, ""
	case there == oldNode, complete, gone.Untouched:
		return withCommand, ""
	}
	return nil, fmt.Sprintf("%s was removed, and nothing identifies itself at %s, where its successor may be starting: "+
		"if none is, run the command yourself with STRONGROOM_NODE_ID=%[1]s and STRONGROOM_NODE_HOST=%[2]s", gone.ID, gone.Host)
}

// runCommand runs Replace for a removed member.
func (r *run) runCommand(ctx context.Context, gone removed, mayBeGone bool) error {
	if err := r.closeAudit(ctx, gone); err != nil {
		return err
	}
	if r.Add == nil {
		if err := r.recordCommand(ctx, gone); err != nil {
			return fmt.Errorf("%s was removed from the cluster, but its replacement cannot be recorded: %w", gone.ID, err)
		}
		r.Print("replacing the machine of " + gone.ID)
	} else {
		r.Print("destroying the machine of " + gone.ID)
	}
	r.changed = true
	err := r.Replace(ctx, Member{ID: gone.ID, Host: gone.Host})
	switch {
	case err == nil:
		return nil
	case mayBeGone && ctx.Err() == nil:
		r.Print(fmt.Sprintf("warning: %v; check that the machine of %s is gone", hints.Render(err), gone.ID))
		return nil
	}
	return fmt.Errorf("%s was removed from the cluster, but cannot be replaced: %w", gone.ID, err)
}

// recordCommand tells later runs that a successor may be starting. The command must not run after an error.
func (r *run) recordCommand(ctx context.Context, gone removed) error {
	if !gone.Untouched {
		return nil
	}
	touched := gone
	touched.Untouched = false
	err := r.record.update(ctx, func(p *progress) { p.Removed = &touched })
	if err != nil {
		_ = r.record.update(ctx, func(p *progress) { p.Removed = &gone }) // The end of the run stores it, if this does not.
	}
	return err
}

// finishReplacement follows the command for a removed member. It waits for the successor, unless that has joined before.
func (r *run) finishReplacement(ctx context.Context, c Cluster, gone removed) error {
	r.stepDowns = 0
	if gone.Foreign {
		if err := r.awaitHarmless(ctx, gone); err != nil {
			return err
		}
	}
	complete := len(c.Members) >= r.Size
	err := r.record.update(ctx, func(p *progress) {
		p.Removed = nil
		if complete {
			p.Spares = max(p.Spares-1, 0)
		}
	})
	if errors.Is(err, quorum.ErrTakenOver) {
		return err // after any other error the next renewal stores the change
	}
	if r.Add != nil || complete {
		return nil
	}
	if err := r.await(ctx, c, &gone); err != nil {
		return fmt.Errorf("replacement of %s: %w", gone.ID, err)
	}
	return nil
}

// add starts one more machine and waits for its node.
func (r *run) add(ctx context.Context, c Cluster) error {
	if len(c.Members) >= r.Size {
		if err := r.record.update(ctx, func(p *progress) { p.Spares++ }); errors.Is(err, quorum.ErrTakenOver) {
			return err
		}
	}
	r.Print("adding a machine")
	r.changed = true
	// Never less than the intended size: a group that is given a smaller one destroys machines.
	if err := r.Add(ctx, max(len(c.Members)+1, r.Size)); err != nil {
		return fmt.Errorf("cannot add a machine: %w", err)
	}
	if err := r.await(ctx, c, nil); err != nil {
		return fmt.Errorf("the added machine: %w", err)
	}
	return nil
}
