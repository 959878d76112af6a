package cluster

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster/failover"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/vault"
)

// Options of a joiner.
type Options struct {
	Identity node.Identity
	// Local is the URL of this node's server, and LocalName a name that its certificate has: none names loopback.
	Local, LocalName string
	// NonVoters says that the server lets non-voters join and promotes them: OpenBao does.
	NonVoters bool
	Session   *Session
	// Certificate is the node's own, for logins; nil: none.
	Certificate func() (*tls.Certificate, error)
	// ClientCertificate is for members that do not accept Certificate; nil: none.
	ClientCertificate Certificate

	StateDir string // DefaultStateDir
	LockPath string // empty: DefaultLockPath
	// CheckBoot fails unless the host has passed the gate, CheckRun unless it passes stage run now.
	CheckBoot, CheckRun func(context.Context) error
	// Admit fails while a server without data must stay out of the cluster; nil: it never must.
	Admit func(context.Context) error
	// Founding is that of [Origin].
	Founding func() Founding
	// Abilities describes this node, for the check whether it could become active; nil: there is no such check.
	Abilities func() failover.Node
	// DisabledSeal reports whether the server's configuration contains a disabled seal; nil: it does not.
	DisabledSeal func() bool
	// CheckKeys fails if the stored keys are in a state that makes an election unsafe; nil: there is no such check.
	CheckKeys func(context.Context) error
	// Drain makes this node's agent read the lock, as in [quorum.Drainer]; nil: the node is not drained.
	Drain func(ctx context.Context, id string) (quorum.DrainStatus, error)
	// Stop stops a server that was removed from its cluster; nil: it keeps running.
	Stop func(context.Context) error
	// ServerStart is [quorum.Removal.Start].
	ServerStart func(context.Context) string
	// Restart restarts the server's unit; nil: not possible.
	Restart  func(context.Context) error
	Resolver Resolver // nil: the host's
	Discover Discover // nil: auto_join is unsupported
	// AgentPort is where the active node's agent tells the cluster's lineage; empty: it is not asked.
	AgentPort string
	// IsPeer is that of [Joiner.Agents].
	IsPeer func(netip.Addr) bool
	// Transport replaces the network for requests to the API, for a model of a cluster. It is nil outside tests.
	Transport http.RoundTripper
	Report    func(Status)
	Log       *slog.Logger
	Limits    Limits // zero: DefaultLimits
}

// DefaultLockPath is locked during a join, so that an operator and the agent do not join at the same time.
const DefaultLockPath = "/run/hostcheck/join.lock"

// Limits are the timeouts of one pass.
type Limits struct {
	API    time.Duration // until the local server responds
	Leader time.Duration // until a member can be joined
	Unseal time.Duration // until the local server is unsealed
	Listed time.Duration // until the active node lists this node as a voter
	Lock   time.Duration // until a retirement lock expires that its holder does not renew; the same on all nodes
	Pace   time.Duration // first interval between requests
}

// DefaultLimits are those of a node. Unsealing may need people.
var DefaultLimits = Limits{API: 2 * time.Minute, Leader: time.Minute, Unseal: 10 * time.Minute, Listed: 2 * time.Minute, Lock: quorum.DefaultExpiry, Pace: 200 * time.Millisecond}

const (
	// retryInterval is the agent's after a failure that may pass by itself, refusedInterval after one that needs somebody to change something.
	retryInterval   = 10 * time.Second
	refusedInterval = 2 * time.Minute
	// watchInterval is how often the state of a member is checked.
	watchInterval = 10 * time.Second
	// joinTries is how often one pass tries to join: the active node may fail at any moment.
	joinTries = 5
)

// Joiner brings one node into its cluster. Only Retry, ServerRestarted, Status and Newcomer are safe for concurrent use.
type Joiner struct {
	Options
	server *vault.Client // the local one
	marks  marks
	retry  chan struct{}

	state      State // of this pass
	failedAt   State // in which the last pass failed
	restarted  bool  // the server, once
	markFailed bool  // the last write of the member mark
	vote       awaitedVote
	assessed   assessment
	challenger *checked // the node through which the server has joined, until the server is unsealed

	auditRepair      auditRepair
	lineageSource    lineageSource
	lacksLoginSince  time.Time
	lockTriesLeft    atomic.Int32         // see [Joiner.freeLockOfEarlierStart]
	unreachableSince map[string]time.Time // by address, while there is no cluster

	mu     sync.Mutex
	status Status
}

// New returns a joiner. It sends no request yet.
func New(o Options) *Joiner {
	if o.Limits == (Limits{}) {
		o.Limits = DefaultLimits
	}
	if o.Resolver == nil {
		o.Resolver = net.DefaultResolver
	}
	if o.Discover == nil {
		o.Discover = noDiscovery
	}
	if o.LockPath == "" {
		o.LockPath = DefaultLockPath
	}
	if o.StateDir == "" {
		o.StateDir = DefaultStateDir
	}
	local := route{candidate: candidate{o.Local, o.LocalName, o.Identity.CA}, link: link{transport: o.Transport}}
	server := local.client(o.Certificate)
	j := &Joiner{Options: o, server: server, marks: marks{o.StateDir}, retry: make(chan struct{}, 1)}
	j.lockTriesLeft.Store(lockTries)
	return j
}

// Server returns the client of the local server.
func (j *Joiner) Server() *vault.Client { return j.server }

// Wanted reports whether node.hcl has a join block.
func Wanted(id node.Identity) bool {
	return len(id.Join.Leaders) > 0 || id.Join.SRV != "" || id.Join.AutoJoin != ""
}

// pass is the state of one pass. It starts empty: nothing is kept from the last one.
type pass struct {
	own          serverState
	leader       *checked
	lookupError  string // the last one logged
	nonVoter     bool   // join as one
	promoted     bool   // requested; autopilot makes it a voter when it is stable
	staleRemoval bool   // its server reports that it was removed, which may be outdated
	tries        int
}

// step does the work of a state and returns the next one.
type step func(*Joiner, context.Context, *pass) (State, error)

// steps is the state machine. docs/concepts/cluster.md draws it.
var steps = map[State]step{
	Gate:    (*Joiner).gate,
	API:     (*Joiner).api,
	Local:   (*Joiner).local,
	Find:    (*Joiner).find,
	Judge:   (*Joiner).checkRun,
	Join:    (*Joiner).join,
	Unseal:  (*Joiner).unseal,
	Listed:  (*Joiner).listed,
	Promote: (*Joiner).promote,
}

// Once makes one pass. It returns nil when the node is a member, and otherwise a [Refusal]. It can be interrupted
// at any point and run again.
func (j *Joiner) Once(ctx context.Context) error {
	p := &pass{}
	for state := Gate; ; {
		j.enter(state, "")
		next, err := steps[state](j, ctx, p)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			return j.fail(err)
		}
		if next == Ready {
			j.enter(Ready, "")
			j.failedAt = ""
			return nil
		}
		state = next
	}
}

// Run joins, watches the member, and joins again when it is none any more, until the context ends.
func (j *Joiner) Run(ctx context.Context) {
	if !Wanted(j.Identity) {
		j.standAlone(ctx)
		return
	}
	for ctx.Err() == nil {
		err := j.Once(ctx)
		if err == nil {
			j.freeLockOfEarlierStart(ctx)
			j.watch(ctx)
			j.stopIfRemoved(ctx)
			continue
		}
		j.stopIfRemoved(ctx)
		interval := retryInterval
		switch r := asRefusal(err); {
		case r.foreign: // Operators may be setting the server up.
			interval = patience(time.Since(j.Status().Since), 10*j.Limits.Pace, loginInterval)
		case r.Final:
			interval = refusedInterval
		case j.failedAt == Held:
			interval = 10 * j.Limits.Pace
		case j.failedAt == NoneYet, j.failedAt == Blocked: // The pass has only waited, and the first node may be ready at any moment.
			interval = j.Limits.Pace
		case r.unfit:
			interval = patience(time.Since(j.assessed.since), retryInterval, refusedInterval)
		}
		j.sleep(ctx, interval)
	}
}

// Retry ends the wait between two passes, after a change that may matter to the join.
func (j *Joiner) Retry() {
	select {
	case j.retry <- struct{}{}:
	default:
	}
}

// Status returns the last status that was reported.
func (j *Joiner) Status() Status {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.status
}

// sleep waits for d or for Retry.
func (j *Joiner) sleep(ctx context.Context, d time.Duration) {
	t := time.NewTimer(wait.Jitter(d))
	defer t.Stop()
	select {
	case <-ctx.Done():
	case <-j.retry:
	case <-t.C:
	}
}
