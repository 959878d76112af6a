package vm

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// departureTime is enough for an election, and for the promotion of a member that has just joined.
const departureTime = 3 * time.Minute

// leave returns nil if a machine may be given up. Its node is then no member, and keep healthy members remain.
func (p *planner) leave(ctx context.Context, m Machine, keep int) error {
	if err := p.remove(ctx, m, keep); err != nil {
		return fmt.Errorf("cannot remove %s from the cluster, so its machine is untouched: %w", m.Name, err)
	}
	return nil
}

func (p *planner) remove(ctx context.Context, m Machine, keep int) error {
	observe := func(ctx context.Context) (clusterdir.View, error) { return p.observeWith(ctx, m) }
	removal := p.run.Removal(m.Name, m.Address, keep, observe)
	removal.Timeout = departureTime
	v, err := observe(ctx)
	if err != nil {
		return err
	}
	neverStarted := !p.existed && !v.Serves()
	switch {
	case p.isRestore() && nodeAt(v, m.Address).Serves():
		return hints.With(errors.New("its node serves, so its cluster is not lost"), p.run.Dir.Command("status")+" shows the cluster")
	case p.isRestore(), neverStarted:
		return removal.CheckDisk(ctx)
	}
	api, logout, err := p.live.login(ctx)
	if err != nil {
		return err
	}
	defer logout()
	removal.API = api
	return removal.Run(ctx, func(member quorum.Member) bool { return m.runs(asListed(member)) })
}

// observeWith also asks the node of a machine that is neither in the inventory nor a member.
func (p *planner) observeWith(ctx context.Context, m Machine) (clusterdir.View, error) {
	v, err := p.live.observe(ctx)
	if err != nil || nodeAt(v, m.Address).Node != nil {
		return v, err
	}
	n, err := p.live.ask(ctx, v, m.Address)
	if err != nil {
		return v, err
	}
	v.Nodes = append(v.Nodes, n)
	return v, nil
}

// giveUpStep frees a machine's address once its node has left.
func (p *planner) giveUpStep(title string, old Machine, keep int) clusterdir.Step {
	return clusterdir.Step{Title: title, Do: func(ctx context.Context) error {
		if err := p.leave(ctx, old, keep); err != nil {
			return err
		}
		return p.giveUp(old)
	}}
}
