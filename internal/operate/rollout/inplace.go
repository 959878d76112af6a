package rollout

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
)

// Slots reaches the nodes that are upgraded in place. It is safe for concurrent use.
type Slots interface {
	// Check returns an error if the node would refuse the image. It changes nothing.
	Check(context.Context, Member) error
	// Stage writes the image to the node's idle slot, unless it is there already.
	Stage(context.Context, Member) error
	// Upgrade reboots the node into the staged image, and returns an error unless that has become permanent. The node
	// itself takes the cluster's lock, checks the quorum and steps down. A node that has booted the image already is
	// only waited for.
	Upgrade(context.Context, Member) error
}

// admitsInPlace returns an error that names each member that would refuse the image.
func admitsInPlace(ctx context.Context, slots Slots, c Cluster, members []Member) error {
	if len(c.Members) == 1 {
		return hints.With(fmt.Errorf("%s is the only member, so its reboot is an outage", c.Members[0].ID),
			"an admin can accept that with imagebuild node upgrade --risk-quorum")
	}
	return onEach(ctx, members, slots.Check)
}

// onEach acts on all members at once, and returns all errors.
func onEach(ctx context.Context, members []Member, act func(context.Context, Member) error) error {
	errs := make([]error, len(members))
	var acting sync.WaitGroup
	for i, m := range members {
		acting.Go(func() {
			if err := act(ctx, m); err != nil {
				errs[i] = fmt.Errorf("%s: %w", m.ID, err)
			}
		})
	}
	acting.Wait()
	return errors.Join(errs...)
}

// decideInPlace is the part of decide for outdated members that keep their machines. problems are those of the others.
// It needs no record, because each node knows what it has staged and what has failed on it.
func (r *run) decideInPlace(ctx context.Context, c Cluster, order []Member, problems []string) (next step, waitsFor string, err error) {
	first := order[0]
	for _, m := range order {
		switch {
		case m.Root == "": // an earlier run may have rebooted it
			return nil, fmt.Sprintf("%s is down, and cannot get the image: start it, or replace it", m.ID), nil
		case first.serves() && !m.serves():
			problems = append(problems, m.problem())
		}
	}
	unstaged := slices.DeleteFunc(slices.Clone(order), func(m Member) bool { return slices.Contains(r.staged, m.ID) })
	switch {
	case len(problems) > 0:
		return nil, strings.Join(problems, "; "), nil
	case len(unstaged) > 0:
		return r.decideStaging(ctx, c, unstaged)
	}
	return func(ctx context.Context) error { return r.upgrade(ctx, c, first) }, "", nil
}

// mayBeOnTrial returns a member that has booted the image and has not started its server. An earlier run may have
// rebooted it, and it falls back unless this run reaches its operator's API.
func (r *run) mayBeOnTrial(c Cluster) (Member, bool) {
	if r.InPlace == nil {
		return Member{}, false
	}
	for _, m := range c.Members {
		if m.Root == r.Target.Root && m.AgentError != nil {
			return m, true
		}
	}
	return Member{}, false
}

// decideStaging lets no member get the image unless all of them accept it.
func (r *run) decideStaging(ctx context.Context, c Cluster, members []Member) (next step, waitsFor string, err error) {
	err = admitsInPlace(ctx, r.InPlace, c, members)
	if err == nil {
		return func(ctx context.Context) error { return r.stage(ctx, members) }, "", nil
	}
	// A node goes on with the upgrade that an interrupted run has asked for, and then reboots.
	code := operator.ErrorOf(err).Code
	r.sawBusy = r.sawBusy || code == operator.Busy
	if r.sawBusy && code != operator.Refused {
		return nil, hints.Render(err), nil
	}
	return nil, "", err
}

// isSealed asks the server itself, because autopilot goes on calling a stopped server healthy for some seconds.
func (r *run) isSealed(ctx context.Context, m Member) bool {
	status, err := r.Cluster.Seal(ctx, m.Host)
	return err == nil && status.Sealed
}

func (r *run) stage(ctx context.Context, members []Member) error {
	ids := Cluster{Members: members}.IDs()
	r.Print(fmt.Sprintf("staging %s on %s", r.Target.Version, strings.Join(ids, ", ")))
	r.changed = true
	if err := onEach(ctx, members, r.InPlace.Stage); err != nil {
		return fmt.Errorf("cannot stage the image: %w", err)
	}
	r.staged = append(r.staged, ids...)
	return nil
}

// upgrade reboots one member into the image, and waits for it as for a new node.
func (r *run) upgrade(ctx context.Context, c Cluster, m Member) error {
	r.Print(fmt.Sprintf("upgrading %s (%s)", m.ID, describe(m)))
	err := r.InPlace.Upgrade(ctx, m)
	if err == nil {
		c.Members = slices.DeleteFunc(slices.Clone(c.Members), func(other Member) bool { return other.ID == m.ID })
		err = r.await(ctx, c, nil)
	}
	if err != nil {
		return fmt.Errorf("upgrade of %s: %w", m.ID, err)
	}
	return nil
}
