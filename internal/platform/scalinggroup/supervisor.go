package scalinggroup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform"
)

// ErrRefreshing means that the group's own rollout is under way.
var ErrRefreshing = errors.New("the group is replacing its machines")

var _ platform.LaunchReporter = (*Provider)(nil)

// LaunchFailure implements [platform.LaunchReporter]. It only explains, so a cloud that cannot be asked is no error.
func (s *Provider) LaunchFailure(ctx context.Context, r *clusterdir.Run) string {
	group, supervises := s.account.(Supervisor)
	if !supervises {
		return ""
	}
	seen, err := s.recentState(ctx, r)
	if cmp.Or(err, seen.offline) != nil {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, otherPatience)
	defer cancel()
	failure, _ := group.LaunchFailure(ctx)
	return failure
}

func (p *driver) retain(ctx context.Context) error {
	group, supervises := p.account.(Supervisor)
	if !supervises {
		return nil
	}
	if err := group.Retain(ctx); err != nil {
		return fmt.Errorf("have the group keep the machines that cannot retire: %w", err)
	}
	return nil
}

func (p *driver) stopRetaining(ctx context.Context) error {
	group, supervises := p.account.(Supervisor)
	if !supervises {
		return nil
	}
	if err := group.StopRetaining(ctx); err != nil {
		return fmt.Errorf("terminate the machines that the group keeps: %w", err)
	}
	return nil
}

// checkNoRefresh keeps up from taking a refresh's new machine for a surplus one. If the login may not ask, the cluster's
// lock for removals still protects the quorum.
func (p *driver) checkNoRefresh(ctx context.Context) error {
	group, supervises := p.account.(Supervisor)
	if !supervises || !p.seen.hasApplied() {
		return nil
	}
	err := group.CheckNoRefresh(ctx)
	if err == nil || errors.Is(err, ErrRefreshing) {
		return err
	}
	p.warnUnchecked("whether the group is replacing its machines", hints.Render(err))
	return nil
}

// awaitRefresh precedes a rollout, because the apply before it may have started the group's own.
func (p *driver) awaitRefresh(ctx context.Context) error {
	limit := p.run.Options.Timeout * time.Duration(p.cluster.Size)
	err := p.run.Retry(ctx, wait.Every(stateLifetime).For(limit), func() error { return p.checkNoRefresh(ctx) })
	return cmp.Or(ctx.Err(), err)
}
