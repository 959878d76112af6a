package reconcile

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/shares"
	"github.com/strongroom/strongroom/internal/operate/holder"
)

const (
	pace = time.Second
	// lookPace is between two looks at nodes that a person is waiting for.
	lookPace = pace / 2
)

// backgroundUnsealer acts as the key holder that the person of a run may be. It is safe for concurrent use.
type backgroundUnsealer struct {
	run *clusterdir.Run

	turn         chan struct{}   // is full while a caller uses the next fields, which may include waiting for nodes
	view         clusterdir.View // the latest one
	actedAt      time.Time       // when a share was last fetched or offered
	holder       *holder.Holder
	keeper       *shares.Keeper
	examined     map[string]bool // the ids of the secrets on the nodes
	starts       holder.Starts
	wasEmpty     map[string]bool // the addresses of the nodes that were seen before their servers were initialised
	allWereEmpty bool
}

func newBackgroundUnsealer(r *clusterdir.Run) *backgroundUnsealer {
	return &backgroundUnsealer{run: r, turn: make(chan struct{}, 1), examined: map[string]bool{}, starts: holder.Starts{},
		wasEmpty: map[string]bool{}}
}

func (b *backgroundUnsealer) lock()   { b.turn <- struct{}{} }
func (b *backgroundUnsealer) unlock() { <-b.turn }

func (b *backgroundUnsealer) close() {
	if b.holder != nil {
		b.holder.Close()
	}
}

// observe looks at the cluster, and changes nothing.
func (b *backgroundUnsealer) observe(ctx context.Context) (clusterdir.View, error) {
	b.lock()
	defer b.unlock()
	return b.remember(b.run.Observe(ctx))
}

// remember passes the result of an observation on. The caller holds the lock.
func (b *backgroundUnsealer) remember(v clusterdir.View, err error) (clusterdir.View, error) {
	if err != nil {
		return v, err
	}
	if !v.Time.Before(b.view.Time) {
		b.view = v
	}
	for _, n := range v.Select(clusterdir.Node.Answers) {
		b.starts.Observe(*n.Status)
		if n.Is(operator.ServerUninitialized) {
			b.wasEmpty[n.Address] = true
		}
	}
	return b.view, nil
}

func (b *backgroundUnsealer) lastView() clusterdir.View {
	b.lock()
	defer b.unlock()
	return b.view
}

// owesShare reports whether a node waits for a share that this person may have. That includes a node that
// was unsealed in the background after the caller's view, so that the caller does not ask for further key holders.
func (b *backgroundUnsealer) owesShare(n clusterdir.Node) bool {
	b.lock()
	defer b.unlock()
	hasChanged := func(now clusterdir.Node) bool {
		return now.Address == n.Address && n.AwaitsHolders() && !now.AwaitsHolders()
	}
	return b.isDue(n) || slices.ContainsFunc(b.view.Nodes, hasChanged)
}

func (b *backgroundUnsealer) isDue(n clusterdir.Node) bool {
	belongs := b.view.Describes(n) && !b.view.IsLeftOut(n)
	return n.AwaitsHolders() && belongs && !n.IsSealedOnPurpose() && b.starts.Owes(*n.Status)
}

// makesShares reports whether a node is sealed because its bootstrap has yet to deliver the first shares.
func (b *backgroundUnsealer) makesShares(n clusterdir.Node) bool {
	anyShareExists := len(b.examined) > 0 || len(n.Status.Shares.Outstanding) > 0
	wasEmpty := b.allWereEmpty || b.wasEmpty[n.Address]
	return wasEmpty && n.RunsBootstrap() && !anyShareExists
}

// expectEmptyNodes precedes the creation of a cluster's first machines, whose servers may be initialised between two polls.
func (b *backgroundUnsealer) expectEmptyNodes() {
	b.lock()
	defer b.unlock()
	b.allWereEmpty = true
}

// hasWork reports whether this person has a share to give or to fetch.
func (b *backgroundUnsealer) hasWork(v clusterdir.View) bool {
	b.lock()
	defer b.unlock()
	name, _ := b.run.Access.Person()
	mayFetch := slices.Contains(v.Unfetched(), name) && slices.ContainsFunc(v.Nodes, b.keepsNewSecret)
	return mayFetch || slices.ContainsFunc(v.Nodes, b.isDue)
}

func (b *backgroundUnsealer) keepsNewSecret(n clusterdir.Node) bool {
	isNew := func(kept operator.OutstandingShare) bool { return !b.examined[kept.ID] }
	return n.Answers() && slices.ContainsFunc(n.Status.Shares.Outstanding, isNew)
}

// start polls in the background, because the servers that a step restarts need the share before that step can end.
// While the step observes the cluster itself, its views are used.
func (b *backgroundUnsealer) start(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var background sync.WaitGroup
	if b.run.Provider.Cluster().NeedsHolders {
		background.Go(func() {
			since := time.Now()
			for range wait.Every(lookPace).Delayed().Attempts(ctx) {
				_, _ = b.pollSince(ctx, since, pace) // The step reports a cluster that cannot be reached.
				since = time.Now()
			}
		})
	}
	return func() {
		cancel()
		background.Wait()
	}
}

// poll fetches this person's share, and gives it to the sealed servers. It returns the cluster as it is afterwards.
func (b *backgroundUnsealer) poll(ctx context.Context) (clusterdir.View, error) {
	return b.pollSince(ctx, time.Now(), 0)
}

func (b *backgroundUnsealer) pollSince(ctx context.Context, since time.Time, extraRest time.Duration) (clusterdir.View, error) {
	v, err := b.run.Poll(ctx, since, extraRest)
	b.lock()
	defer b.unlock()
	otherCallerHasActed := err == nil && v.Time.Before(b.actedAt)
	if otherCallerHasActed {
		return b.remember(b.run.Poll(ctx, b.actedAt, 0))
	}
	v, err = b.remember(v, err)
	keepers := v.Select(b.keepsNewSecret)
	sealed := v.Select(func(n clusterdir.Node) bool { return b.isDue(n) && !b.makesShares(n) })
	if err != nil || len(keepers)+len(sealed) == 0 {
		return v, err
	}
	b.use(ctx, v)
	b.fetch(ctx, keepers)
	if len(sealed) > 0 {
		b.give(ctx, v, sealed)
	}
	b.actedAt = time.Now()
	return b.remember(b.run.Observe(ctx))
}

func (b *backgroundUnsealer) fetch(ctx context.Context, keepers []clusterdir.Node) {
	if len(keepers) == 0 {
		return
	}
	if err := b.keeper.Sync(ctx); err != nil && ctx.Err() == nil {
		b.run.SayOnce("cannot store the encrypted shares yet: " + hints.Render(err))
	}
	kept, err := holder.Outstanding(ctx, clusterdir.Clients(keepers))
	var saved []holder.PendingShare
	if err == nil {
		saved, err = b.holder.Fetch(ctx, kept)
	}
	for _, k := range saved {
		if k.Kind != keyshares.WrappingToken { // A directory has keys/provisioners, so nobody needs that token.
			b.run.SayOnce(fmt.Sprintf("Saved %s in %s.", k, b.holder.Folder))
		}
	}
	if err != nil {
		b.run.SayOnce("cannot fetch your share yet: " + hints.Render(err))
		return
	}
	for _, n := range keepers {
		for _, secret := range n.Status.Shares.Outstanding {
			b.examined[secret.ID] = true
		}
	}
}

func (b *backgroundUnsealer) give(ctx context.Context, v clusterdir.View, sealed []clusterdir.Node) {
	unsealer := holder.Unsealer{Holder: b.holder, Only: clusterdir.Clients(sealed)}
	targets := unsealer.Offer(ctx, b.starts, clusterdir.Statuses(v.Nodes))
	if ctx.Err() != nil {
		return
	}
	for i, t := range targets { // Both lists are in the order of the view.
		b.report(sealed[i], t)
	}
}

func (b *backgroundUnsealer) report(n clusterdir.Node, t *holder.Target) {
	switch {
	case b.starts.Owes(t.Status): // The next poll tries again.
	case t.Err != nil:
		b.run.SayStillSealed(n, t.Err)
	case t.Seal.Sealed:
		missing := holder.Missing(t.Seal.Tally, t.Shares.Roster)
		b.run.Say(fmt.Sprintf("%s has your share, and needs %s: %s", n.Name, missing, b.run.Dir.Command("unseal")))
	default:
		b.run.Say(n.Name + " is unsealed.")
	}
}
