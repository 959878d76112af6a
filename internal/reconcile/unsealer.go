package reconcile

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

const (
	pace = time.Second
	// maxAttempts is how often one start of a server is offered the share. A wrong share makes it forget the others.
	maxAttempts = 3
)

// backgroundUnsealer acts as the key holder that the person of a run may be. It is safe for concurrent use.
type backgroundUnsealer struct {
	run  *clusterdir.Run
	said sync.Map

	mu       sync.Mutex
	view     clusterdir.View
	restTill time.Time
	holder   *holder.Holder
	examined map[string]bool // the ids of the secrets on the nodes
	// attempts is maxAttempts for a server that has the share, or that was seen unsealed and so is sealed on purpose.
	attempts map[holder.Start]int
}

func newBackgroundUnsealer(r *clusterdir.Run) *backgroundUnsealer {
	return &backgroundUnsealer{run: r, examined: map[string]bool{}, attempts: map[holder.Start]int{}}
}

func (a *backgroundUnsealer) close() {
	if a.holder != nil {
		a.holder.Close()
	}
}

func (a *backgroundUnsealer) sayOnce(sentence string) {
	if _, repeated := a.said.LoadOrStore(sentence, true); !repeated {
		a.run.Say(sentence)
	}
}

// observe looks at the cluster, and changes nothing.
func (a *backgroundUnsealer) observe(ctx context.Context) (clusterdir.View, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.observeLocked(ctx)
}

func (a *backgroundUnsealer) observeLocked(ctx context.Context) (clusterdir.View, error) {
	began := time.Now()
	v, err := a.run.Observe(ctx)
	rest := nodeclient.RestAfter(time.Since(began))
	// The wait for an unreachable node says nothing about the load on the others.
	if answering := len(v.Select(clusterdir.Node.Answers)); answering == 0 || answering < len(v.Nodes) {
		rest = min(rest, clusterdir.RestWhileBooting)
	}
	a.restTill = time.Now().Add(rest)
	if err != nil {
		return v, err
	}
	a.view = v
	for _, n := range v.Select(clusterdir.Node.Serves) {
		a.attempts[holder.StartOf(*n.Status)] = maxAttempts
	}
	return v, nil
}

func (a *backgroundUnsealer) lastView() clusterdir.View {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.view
}

// owesShare reports whether a node waits for a share that this person may have.
func (a *backgroundUnsealer) owesShare(n clusterdir.Node) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.isDue(n)
}

func (a *backgroundUnsealer) isDue(n clusterdir.Node) bool {
	belongs := a.view.Describes(n) && !a.view.IsLeftOut(n)
	return n.AwaitsHolders() && belongs && a.attempts[holder.StartOf(*n.Status)] < maxAttempts
}

// hasWork reports whether this person has a share to give or to fetch.
func (a *backgroundUnsealer) hasWork(v clusterdir.View) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	name, _ := a.run.Access.Person()
	mayFetch := slices.Contains(v.Unfetched(), name) && slices.ContainsFunc(v.Nodes, a.keepsNewSecret)
	return mayFetch || slices.ContainsFunc(v.Nodes, a.isDue)
}

func (a *backgroundUnsealer) keepsNewSecret(n clusterdir.Node) bool {
	isNew := func(kept operator.OutstandingShare) bool { return !a.examined[kept.ID] }
	return n.Answers() && slices.ContainsFunc(n.Status.Shares.Outstanding, isNew)
}

// start attends in the background, because the servers that a step restarts need the share before that step can end.
func (a *backgroundUnsealer) start(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var background sync.WaitGroup
	if a.run.Provider.Cluster().NeedsHolders {
		background.Go(func() {
			for range wait.Every(2 * pace).Delayed().Attempts(ctx) {
				_, _ = a.poll(ctx) // The step reports a cluster that cannot be reached.
			}
		})
	}
	return func() {
		cancel()
		background.Wait()
	}
}

// poll fetches this person's share, and gives it to the sealed servers. It returns the cluster as it is afterwards.
func (a *backgroundUnsealer) poll(ctx context.Context) (clusterdir.View, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if err := wait.Sleep(ctx, time.Until(a.restTill)); err != nil {
		return clusterdir.View{}, err
	}
	v, err := a.observeLocked(ctx)
	keepers := v.Select(a.keepsNewSecret)
	sealed := v.Select(a.isDue)
	if err != nil || len(keepers)+len(sealed) == 0 {
		return v, err
	}
	if a.holder == nil {
		a.holder = holder.New(v.Session, a.run.Access.Identity(), a.sayOnce)
	}
	a.holder.Session = v.Session
	a.fetch(ctx, keepers)
	if len(sealed) > 0 {
		a.give(ctx, sealed)
	}
	return a.observeLocked(ctx)
}

func (a *backgroundUnsealer) fetch(ctx context.Context, keepers []clusterdir.Node) {
	kept, err := holder.Outstanding(ctx, clusterdir.Clients(keepers))
	var saved []holder.PendingShare
	if err == nil {
		saved, err = a.holder.Fetch(ctx, kept)
	}
	for _, k := range saved {
		a.sayOnce(fmt.Sprintf("Saved %s in %s. Back that directory up.", k, a.holder.Folder))
	}
	if err != nil {
		a.sayOnce("cannot fetch your share yet: " + err.Error())
		return
	}
	for _, n := range keepers {
		for _, secret := range n.Status.Shares.Outstanding {
			a.examined[secret.ID] = true
		}
	}
}

func (a *backgroundUnsealer) give(ctx context.Context, sealed []clusterdir.Node) {
	unsealer := holder.Unsealer{Holder: a.holder, Only: clusterdir.Clients(sealed)}
	targets, err := unsealer.Plan(ctx)
	if err == nil {
		unsealer.Give(ctx, targets)
	}
	if ctx.Err() != nil {
		return
	}
	for _, n := range sealed {
		result := &holder.Target{Err: err}
		if i := slices.IndexFunc(targets, func(t *holder.Target) bool { return t.Node == n.Node }); i >= 0 {
			result = targets[i]
		}
		a.note(n, result)
	}
}

func (a *backgroundUnsealer) note(n clusterdir.Node, t *holder.Target) {
	this := holder.StartOf(*n.Status)
	if t.Err != nil {
		a.attempts[this]++
		if a.attempts[this] == maxAttempts {
			a.run.Say(fmt.Sprintf("%s gets no share from you: %v", n.Name, t.Err))
		}
		return
	}
	a.attempts[this] = maxAttempts
	if !t.Seal.Sealed {
		a.run.Say(n.Name + " is unsealed.")
		return
	}
	a.run.Say(fmt.Sprintf("%s has your share, and needs %s: %s", n.Name, holder.Missing(t.Seal.Tally, t.Shares.Roster),
		a.run.Dir.Command("unseal")))
}
