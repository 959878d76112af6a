package agent

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/agent/attest"
	"github.com/strongroom/strongroom/internal/agent/boottime"
	"github.com/strongroom/strongroom/internal/agent/outbox"
	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/agent/watch"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/lifecycle"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/vault/leases"
)

// Defaults of Options.
const (
	DefaultInterval = 10 * time.Second
	DefaultPort     = node.DefaultAgentPort
	DefaultAPIPort  = "8200" // of Vault or OpenBao
	DefaultTLS      = node.AgentTLS
)

const (
	// startInterval replaces Interval until the server runs, so that a new node does not wait for the agent.
	startInterval = 500 * time.Millisecond
	// settleInterval replaces it after that: until the server has locked its memory and opened its ports.
	settleInterval = 2 * time.Second
	// settleTime is how long a start may take. Failures after it count as drift.
	settleTime = 90 * time.Second
	// verifyTimeout must stay below the unit's WatchdogSec=: the loop notifies the watchdog only between verifications, so that systemd
	// restarts an agent whose verification hangs.
	verifyTimeout = 60 * time.Second
	// drainTime is how long open requests may take after SIGTERM.
	drainTime = 3 * time.Second
)

// Verifier verifies the host at a stage.
type Verifier func(ctx context.Context, stage control.Stage) (*report.Document, error)

// Options of an agent. All are required, except where a comment gives the meaning of the zero value.
type Options struct {
	Verify       Verifier
	Server       server.Product // Vault or OpenBao
	Member       Member         // nil: no token, so that stage member is never checked
	Session      *cluster.Session
	Identity     string                            // file with the node's identity, written by configure; empty: the node does not join
	Unconfigured string                            // what configure writes instead of Identity when it fails; empty: nothing is pushed then
	Operators    string                            // file with the operator block, written by configure; empty: there is none
	Discover     cluster.Discover                  // finds members for auto_join; nil: finds none
	Cloud        func(node.Retire) lifecycle.Cloud // client for the lifecycle notices of a retire block; nil: none are watched
	Machine      *cloud.Machine                    // whose cloud may keep the node out of the cluster; nil: none is asked
	StateDir     string                            // of the join, on the data partition; empty: cluster.DefaultStateDir
	Units        Units
	Exporter     *telemetry.Exporter
	Journal      *telemetry.Journal
	Credentials  string // $CREDENTIALS_DIRECTORY, with the agent's token and TLS material
	TLS          string // directory with renewed TLS material, preferred to that in Credentials
	Listen       string
	ReportPath   string // the gate's report
	Snapshots    string // result file of hostcheck snapshot; empty: not exported
	ShipsLogs    bool   // the image ships the journal
	RootTokens   string // counters file of hostcheck audit-watch; empty: not exported
	ServerAddr   string // URL of the local server's API
	Root         string // of the files with end dates, "/" on a node; empty: there is no list of what expires
	Interval     time.Duration
	Peers        telemetry.Peers // zero: the port does nothing for the other members
	Outbox       *outbox.Client  // of the audit log; nil: none
	// Refused reads the firewall's counter of refused outbound packets; nil: not exported.
	Refused func() (packets uint64, known bool)
	// Reveal opens or closes the firewall for hide_uninitialised, and reports whether it did; nil: nothing is hidden.
	Reveal func(state func() node.ServerData) (bool, error)
	// ServerMetrics returns the server's own metrics; nil: not available.
	ServerMetrics func(context.Context) (io.ReadCloser, error)
	// Leases returns the last sample of the active server's leases; nil: their growth is not checked.
	Leases func(context.Context) (leases.Sample, error)
	// BootTimes tells how long this boot took until a unit had started; nil: not exported.
	BootTimes func(ctx context.Context, unit string) (boottime.Boot, error)
	// Withdraw calls stop if the cluster can lose this node; nil: cluster.Joiner.Withdraw, which asks the other members.
	Withdraw func(ctx context.Context, id node.Identity, done func(string), stop func(context.Context) error) error
	// Tear says whether a rekey was torn; nil: it is not checked.
	Tear func(context.Context) (raftdata.Tear, error)
	// Attest attests a report with the TPM; nil: /attest is not available.
	Attest func(ctx context.Context, nonce attest.Hex, report []byte) ([]byte, error)
	// Watch reports changes of the host until the context ends; nil: only the periodic verification finds them.
	Watch    func(context.Context, watch.Listener)
	Notify   func(state string) error // sd_notify
	Watchdog time.Duration            // WatchdogSec= of the unit; 0: none
	Log      *slog.Logger
}

// Agent is one running agent.
type Agent struct {
	Options
	gate           gateFile
	material       *renewable
	phase          phase
	since          time.Time // start of the phase
	startError     once      // why the server cannot be started
	tokenError     once      // renewing the agent's token
	identityError  once      // reading the node's identity
	auditError     once      // reading the audit log's file system
	shippingError  once      // reading the backlog of log shipping
	outboxError    once      // reading the status of the outbox
	rootTokenError once      // reading the counters of root tokens
	newServer      once      // the server's version
	joiner         *cluster.Joiner
	serverStarted  uint64    // Unit.Started when the server was last seen running
	snapshotsAt    time.Time // time of the exported result of hostcheck snapshot
	passed         bool      // result of the last verification
	failedSince    time.Time // since when one of retriedUnits is known to have failed
	bootExported   bool
	watchesCloud   bool // the cloud's lifecycle notices are watched
	identity       identityReader
	unconfigured   identityReader
	pushes         pushes
	access         telemetry.Access
	verifyRequests chan chan *report.Document // requests of the joiner to verify the host now
	joined         chan struct{}              // the joiner has found this node to be a member
	steady         steady
	driftStop      driftStop
	drainer        drainer
	dates          dates
	announcements
	tasks    sync.WaitGroup
	lastTick atomic.Int64
}

// Run runs the agent until the context ends. It returns an error if it cannot serve telemetry.
func Run(ctx context.Context, o Options) error {
	a := &Agent{Options: o, gate: gateFile{path: o.ReportPath}, verifyRequests: make(chan chan *report.Document), announcements: newAnnouncements()}
	a.joined = make(chan struct{}, 1)
	a.drainer.removals = make(chan struct{}, 1)
	if a.Withdraw == nil {
		a.Withdraw = a.withdrawFromCluster
	}
	a.material = newRenewable(o.TLS, o.Credentials, o.Log, o.Exporter.SetTLSExpiry)
	o.Exporter.SetStorage(newStorage(o.Server, o.Log).read)
	if o.Root != "" {
		o.Exporter.SetExpiring(a.expiring)
	}
	listener, err := net.Listen("tcp", o.Listen)
	if err != nil {
		return fmt.Errorf("cannot serve telemetry: %w", err)
	}
	probe := newServerProbe(o.Server, o.ServerAddr, *a.material.current.Load(), o.Log)
	a.lastTick.Store(time.Now().UnixNano())
	working, stop := context.WithCancel(ctx)
	a.access.Operators = o.Operators
	a.access.IsLoadBalancer = o.Peers.IsLoadBalancer
	a.identify(working) // before the first request, because it says who may read
	probes := telemetry.Probes{Alive: a.alive, Server: probe.check, ServerMetrics: o.ServerMetrics, Attest: o.Attest, Drain: a.readDrainOrder}
	handler := o.Exporter.Handler(probes, &a.access, o.Log)
	endpoint := telemetry.NewServer(o.Peers.Serve(handler), o.Log)
	served := make(chan error, 1)
	go func() { served <- endpoint.Serve(telemetry.Limit(listener, a.access.TLS(a.material.serverTLS()))) }()
	o.Log.Info("serving telemetry", "address", listener.Addr().String(), "tls", a.material.serverTLS() != nil)
	if a.material.serverTLS() == nil {
		o.Log.Warn("serving telemetry over plain HTTP: no usable TLS certificate")
	}
	a.notify("READY=1")

	a.listen(working)
	a.tasks.Go(func() { a.watchRelease(working, probe) })
	a.tasks.Go(func() { a.watchRoles(working) })
	a.tasks.Go(func() { a.watchLeases(working) })
	a.tasks.Go(func() { a.watchToken(working) })
	a.tasks.Go(func() { a.revealServer(working, probe) })
	a.tasks.Go(func() { a.watchRemovals(working) })
	err = a.loop(working, served)
	stop()
	a.tasks.Wait()
	a.pushes.stop()
	a.notify("STOPPING=1")
	drain, cancel := context.WithTimeout(context.WithoutCancel(ctx), drainTime)
	defer cancel()
	if shutdownErr := endpoint.Shutdown(drain); shutdownErr != nil {
		err = errors.Join(err, endpoint.Close())
	}
	a.recordInUse()
	return err
}

func (a *Agent) loop(ctx context.Context, served <-chan error) error {
	next, due := time.NewTimer(0), time.Now()
	defer next.Stop()
	schedule := func(wait time.Duration) {
		due = time.Now().Add(wait)
		next.Reset(wait)
	}
	announced := func(source watch.Source) {
		if wait, first := a.note(source); first && time.Now().Add(wait).Before(due) {
			schedule(wait)
		}
	}
	again := func() {
		for _, source := range a.reset() {
			announced(source)
		}
	}
	var watchdog <-chan time.Time
	if a.Watchdog > 0 {
		ticker := time.NewTicker(a.Watchdog / 3)
		defer ticker.Stop()
		watchdog = ticker.C
	}
	for {
		select {
		case <-ctx.Done():
			return nil
		case err := <-served:
			if !errors.Is(err, http.ErrServerClosed) {
				return fmt.Errorf("cannot serve telemetry: %w", err)
			}
			return nil
		case <-watchdog:
			a.notify("WATCHDOG=1")
		case reply := <-a.verifyRequests:
			reply <- a.verify(ctx, a.stage(ctx))
			again()
		case <-a.joined: // Whoever waits for the new member needs a verdict of stage member.
			schedule(0)
		case source := <-a.events:
			announced(source)
		case <-next.C:
			if !a.material.refresh() {
				a.Log.Info("CA certificates or name of this node have changed: restarting")
				return nil
			}
			if a.serverMoved() {
				a.Log.Info("the address of the server has changed: restarting")
				return nil
			}
			a.identify(ctx)
			a.exportSnapshots()
			a.exportLogs()
			if a.Refused != nil {
				a.Exporter.SetRefused(a.Refused())
			}
			began := time.Now()
			pause := a.tick(ctx)
			took := time.Since(began)
			// The interval counts from the start of a verification.
			pause = min(pause, a.Interval-took)
			rest := a.leastRest(took)
			schedule(max(pause, rest))
			again()
			extraRest := max(rest-a.Interval, 0) // It is no sign that the loop hangs.
			a.lastTick.Store(time.Now().Add(extraRest).UnixNano())
			a.notify("WATCHDOG=1\nSTATUS=" + a.status())
		}
	}
}

// alive returns an error if the loop hangs, for /livez.
func (a *Agent) alive() error {
	idle := time.Since(time.Unix(0, a.lastTick.Load()))
	if idle > 2*a.Interval+verifyTimeout {
		return fmt.Errorf("the agent has not verified the host for %s", idle.Round(time.Second))
	}
	return nil
}

func (a *Agent) notify(state string) {
	if err := a.Notify(state); err != nil {
		a.Log.Warn("cannot notify systemd", "error", err)
	}
}

// status is the status line of systemctl.
func (a *Agent) status() string {
	gate := "gate closed"
	if a.Exporter.GateOpen() {
		gate = "gate open"
	}
	d := a.Exporter.Report()
	if d == nil {
		return gate + "; host not verified yet"
	}
	line := fmt.Sprintf("%s; stage %s: %s, %d of %d controls pass", gate, d.Stage, d.Verdict,
		d.Summary[control.Pass.String()], len(d.Controls))
	if j := a.Exporter.Join(); j != nil {
		line += "; join: " + j.State
		if j.Reason != "" {
			line += ": " + j.Reason
		}
	}
	return line
}
