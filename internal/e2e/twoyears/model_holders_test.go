package twoyears

import (
	"context"
	"errors"
	"slices"

	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/clusterdir/shares"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// holderRun is what the commands of key holders begin with.
type holderRun struct {
	*holder.Holder
	run     *clusterdir.Run
	keeper  *shares.Keeper
	members []*nodeclient.Node
}

func (p *process) asHolder(ctx context.Context, act func(holderRun) error) error {
	r, err := p.open()
	if err != nil {
		return err
	}
	location, err := r.Provider.Locate(ctx, r)
	if err != nil {
		return err
	}
	session, err := r.Connect(location)
	if err != nil {
		return err
	}
	for address, name := range location.Names {
		if i := slices.Index(p.nodes, name); i >= 0 {
			p.nodes[i] = address
		}
	}
	h := holderRun{Holder: holder.New(session, p.identity, p.say), run: r}
	defer h.Close()
	h.keeper, h.members, err = shares.Open(ctx, r, h.Holder)
	if err != nil {
		return err
	}
	h.keeper.RecordProofs(ctx)
	return act(h)
}

func (p *process) unseal(ctx context.Context) error {
	return p.asHolder(ctx, func(h holderRun) error {
		kept, _ := holder.Outstanding(ctx, h.members) // The targets report a node that does not answer.
		expected, unexpected := h.Expect(kept)
		unsealer := holder.Unsealer{Holder: h.Holder, Only: must.Get(h.Session.Nodes(p.nodes...))}
		targets, err := unsealer.Plan(ctx)
		if err != nil {
			return err
		}
		if len(expected) > 0 {
			_, err = h.Fetch(ctx, kept)
		}
		unsealer.Give(ctx, targets)
		failures := []error{unexpected, err}
		for _, target := range targets {
			failures = append(failures, target.Err)
		}
		if h.keeper.Required.Digest != "" {
			failures = append(failures, h.keeper.CheckOwn())
		}
		return errors.Join(failures...)
	})
}

func (p *process) fetchShares(ctx context.Context) error {
	return p.asHolder(ctx, func(h holderRun) error {
		kept, err := holder.Outstanding(ctx, h.members)
		if expected, _ := h.Expect(kept); len(expected) == 0 {
			return err
		}
		_, err = h.Fetch(ctx, kept)
		return err
	})
}

func (p *process) inRekey(ctx context.Context, act func(holderRun, *holder.Connection) error) error {
	return p.asHolder(ctx, func(h holderRun) error {
		ceremony, err := h.Connect(ctx, keyshares.Rekey)
		if err != nil {
			return err
		}
		if err := ceremony.Read(ctx); err != nil {
			return err
		}
		return act(h, ceremony)
	})
}

func (p *process) startRekey(ctx context.Context) error {
	return p.inRekey(ctx, func(h holderRun, ceremony *holder.Connection) error {
		certificate, err := h.run.Access.(modelAccess).BreakGlass()
		if err != nil {
			return err
		}
		logout, err := ceremony.Login(ctx, certificate)
		if err != nil {
			return err
		}
		defer logout()
		roster, err := h.keeper.Complete(keyshares.Roster{}, ceremony)
		if err != nil {
			return err
		}
		return ceremony.Start(ctx, roster)
	})
}

func (p *process) approveRekey(ctx context.Context) error {
	return p.inRekey(ctx, func(_ holderRun, ceremony *holder.Connection) error {
		if err := ceremony.Prepare(ctx); err != nil {
			return err
		}
		return ceremony.Approve(ctx)
	})
}

// moveShares opens the directory with the earlier key, because the new one has no grant yet.
func (p *process) moveShares(ctx context.Context) error {
	if p.destroyed != "" {
		return p.declareDestroyed(ctx)
	}
	next := p.identity
	p.identity = holder.NewIdentity(p.from, nil)
	r, err := p.open()
	if err != nil {
		return err
	}
	move, err := shares.PlanMove(ctx, r, p.identity, next)
	if err != nil {
		return err
	}
	defer move.Close()
	return move.Do(ctx)
}

func (p *process) declareDestroyed(ctx context.Context) error {
	r, err := p.open()
	if err != nil {
		return err
	}
	earlier, err := shares.EarlierKeys(ctx, r, p.destroyed)
	if err != nil {
		return err
	}
	return keys.DeclareDestroyed(r.Dir, earlier)
}
