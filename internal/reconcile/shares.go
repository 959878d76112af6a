package reconcile

import (
	"context"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/clusterdir/shares"
	"github.com/strongroom/strongroom/internal/operate/holder"
)

// planPeople leaves out the changes of people that would lose key shares.
func (p *planner) planPeople() error {
	if p.due.Failed.Keys != nil {
		return p.due.Failed.Keys
	}
	p.keys = p.due.Keys
	refusal, err := p.shares.CheckKeyChange()
	if err != nil || refusal.Err == nil {
		return err
	}
	p.losesShares = refusal.Err
	p.keys, err = keys.PlanGrants(p.Run, refusal.Admitted)
	return err
}

// keepShares leaves a copy alone that must be pulled first, because new files would be in the way.
func (p *planner) keepShares() []Action {
	copiesAtEnd := len(p.earlier.done) > 0 // See [up.finishShares].
	if p.shareCopies == "" || copiesAtEnd || (p.stale != nil && p.mode != changing) {
		return nil
	}
	return actions(kindShares, clusterdir.Step{Title: p.shareCopies, Do: p.steps.syncShares})
}

func (u *up) syncShares(ctx context.Context) error { return u.unsealer.syncShares(ctx) }

// finishShares reaches the machines that the run has started, and records what holders have proven meanwhile.
func (u *up) finishShares(ctx context.Context, v clusterdir.View) (*shares.State, error) {
	if len(u.done) == 0 && u.unsealer.keeper != nil {
		return u.unsealer.keeper.State, nil
	}
	state, title := u.unsealer.loadShares(ctx, v)
	if title == "" || len(u.done) == 0 {
		return state, nil
	}
	return state, u.unsealer.syncShares(ctx)
}

// loadShares also returns the title of the step that is due, or "".
func (b *backgroundUnsealer) loadShares(ctx context.Context, v clusterdir.View) (*shares.State, string) {
	if v.Session == nil {
		return shares.Read(b.run, v), ""
	}
	b.lock()
	defer b.unlock()
	defer v.Session.Close()
	b.use(ctx, v)
	return b.keeper.State, b.keeper.SyncTitle()
}

func (b *backgroundUnsealer) syncShares(ctx context.Context) error {
	b.lock()
	defer b.unlock()
	defer b.holder.Session.Close()
	return b.keeper.Sync(ctx)
}

// use prepares the holder and the keeper for a view. The caller holds the lock.
func (b *backgroundUnsealer) use(ctx context.Context, v clusterdir.View) {
	if b.holder == nil {
		b.holder = holder.New(v.Session, b.run.Access.Identity(), b.run.SayOnce)
		b.keeper = shares.NewKeeper(b.run, b.holder)
	}
	b.holder.Session = v.Session
	b.keeper.Load(ctx, v)
}
