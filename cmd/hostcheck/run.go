package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"runtime/debug"
	"sync"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent"
	"github.com/strongroom/strongroom/internal/agent/attest"
	"github.com/strongroom/strongroom/internal/agent/logs"
	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/outbox"
	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/agent/watch"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/catalogue/unsealstate"
	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/discover"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/leftout"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/firewall"
	"github.com/strongroom/strongroom/internal/node/outbound"
	"github.com/strongroom/strongroom/internal/node/render"
)

// ownUnit is the agent's unit.
const ownUnit = "hostcheck.service"

// rotateUnit rotates the audit log.
const rotateUnit = "strongroom-rotate.service"

// uploadUnit uploads the audit log.
const uploadUnit = "hostcheck-upload.service"

func runCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "run",
		Short: "Run the agent, which watches this node and serves its health and metrics",
		Long: `run is the agent of a node. systemd runs it as hostcheck.service from boot to shutdown. The agent:

  - serves /livez, /healthz, /metrics and /report on port 9810, or on the baseline's agent_port, even while the
    gate keeps the server down
  - verifies the host continuously, and reports drift in the journal and the metrics
  - asks systemd to configure the node again after a failure, and to start the server once a host that failed
    the gate passes
  - joins the node to its cluster, if node.hcl contains a join block

"imagebuild help endpoints" documents the endpoints, and "imagebuild help metrics" the metrics.`,
		Example: `  hostcheck run                    # what hostcheck.service runs
  journalctl -u hostcheck          # the agent's log`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return runAgent(cmd.Context()) },
	}
}

func runAgent(ctx context.Context) error {
	// The live heap is small, and each verification leaves megabytes of garbage. So a few more megabytes save most collections.
	debug.SetGCPercent(200)
	log := slog.New(hints.NewTextHandler(os.Stderr, nil))
	watchdog, err := telemetry.Watchdog()
	if err != nil {
		return &exit{exitFail, err}
	}
	own := thisNode(log)
	serverAddr := own.serverAddr()
	credentials := os.Getenv("CREDENTIALS_DIRECTORY")
	session := agent.NewSession(credentials, node.IdentityPath, log)
	quiet := newQuietWatch(own, credentials, session, log)
	session.Quiet = quiet.Unchanged
	serverAPI, member := agent.NewMember(credentials, serverAddr, session, log)
	serverAPI.SearchInBackground()
	serverAPI.NoticeRestores(own.server.Database())
	// Memory and digests are shared by all runs, so that not every run queries the server and reads each file again.
	reads, paths := &agent.Reads{}, watch.NewPaths()
	options := host.LiveOptions{API: serverAPI, Memory: &host.Memory{}, Digests: &host.Digests{}, Read: reads.Add}
	if own.serverDigest {
		go hashAhead(options.Digests, own.server.Binary)
	}
	// The agent changes its own status line, and a client that polls starts a worker for each request.
	// The rotation and the upload run every few minutes. The periodic verification still covers all of these units.
	ignored := append(watch.Ignored{ownUnit, rotateUnit, uploadUnit}, operator.ReadingUnits()...)
	units := &agent.Systemd{}
	exporter := telemetry.NewExporter(telemetry.Build{Version: programVersion, Revision: revision()})
	exporter.ExportShares(keyshares.Kept("/").List)
	exporter.ExportSelfUnseal(func() *unsealstate.State { return unsealstate.Of("/") })
	go watchRecoveries(ctx, log)
	go keepTime(ctx, log)
	go quiet.Run(ctx)
	serverMetrics := &telemetry.IdleMetrics{Fetch: serverAPI.Metrics, Unchanged: quiet.Unchanged}
	informOperators(ctx, exporter, own, session, serverAPI, log)
	machines := agent.MachineFinder(ctx, node.IdentityPath, own.discover(log))
	err = agent.Run(ctx, agent.Options{
		Verify: func(ctx context.Context, stage control.Stage) (*report.Document, error) {
			h, err := host.Live(options)
			if err != nil {
				return nil, err
			}
			defer h.Close()
			d, err := runChecks(ctx, stage, h, check.Options{}) // the next run finds a digest that took too long
			if mounts, mountsErr := h.Mounts(); mountsErr == nil {
				changeable := reads.Watchable(mounts)
				maps.Copy(changeable, agent.MemoryEvents(own.server.Unit, ownUnit))
				paths.Set(changeable)
			}
			return d, err
		},
		Watch:         func(ctx context.Context, l watch.Listener) { watch.Run(ctx, ignored, paths, l, log) },
		Root:          "/",
		Tear:          readTear,
		Member:        member,
		Session:       session,
		Identity:      node.IdentityPath,
		Unconfigured:  node.UnconfiguredPath,
		Discover:      own.discover(log),
		Cloud:         agent.CloudNotices(own.metadata(log)),
		Machine:       own.metadata(log),
		Server:        own.server,
		Units:         units,
		BootTimes:     units.BootTimes,
		Exporter:      exporter,
		Journal:       telemetry.NewJournal(nil),
		Credentials:   credentials,
		TLS:           agent.DefaultTLS,
		Listen:        ":" + own.agentPort,
		Peers:         peers(quiet),
		Operators:     filepath.Join(node.OperatorDirectory, node.OperatorSettingsFile),
		ReportPath:    telemetry.ReportPath,
		Snapshots:     snapshot.ResultPath,
		Refused:       outbound.Refused,
		Reveal:        (&configure.Hidden{Root: "/", Firewall: firewall.Nftables{}, Machines: machines}).Follow,
		RootTokens:    logs.CountersPath,
		Outbox:        &outbox.Client{Root: "/"},
		ShipsLogs:     own.shipsLogs,
		ServerAddr:    serverAddr,
		Interval:      agent.DefaultInterval,
		ServerMetrics: serverMetrics.Page,
		Leases:        serverAPI.Leases,
		Attest: func(ctx context.Context, nonce attest.Hex, report []byte) ([]byte, error) {
			return attest.Request(ctx, attest.Socket, nonce, report)
		},
		Notify:   telemetry.Notify,
		Watchdog: watchdog,
		Log:      log,
	})
	if err != nil {
		return &exit{exitFail, err}
	}
	return nil
}

func peers(quiet *cluster.QuietWatch) telemetry.Peers {
	var sets firewall.Nftables
	return telemetry.Peers{
		Record: leftout.Path, Lineage: ownLineage, Clock: systemClock(), Quiet: quiet,
		IsOnlyPeer: sets.IsOnlyPeer, IsPeer: sets.IsPeer, IsLoadBalancer: sets.IsLoadBalancer,
	}
}

// hashAhead computes the digest of the server's program, hundreds of megabytes, while the server starts: the join waits for it. The first
// verification finds it in the cache if the running program is the same file, and reports any error. On a root under
// dm-verity it reads nothing.
func hashAhead(digests *host.Digests, program string) {
	if h, err := host.Live(host.LiveOptions{Digests: digests}); err == nil {
		defer h.Close()
		_, _ = h.Digest(program)
	}
}

// baked holds the parameters that the agent takes from the host's baseline.
type baked struct {
	server             server.Product
	apiPort, agentPort string
	shipsLogs          bool
	serverDigest       bool           // the digest of the server's program is checked
	metadataEgress     []netip.Prefix // addresses of the cloud's metadata service that the firewall allows
}

// discover finds the members of the cluster through the API of the cloud that this machine runs in.
func (b baked) discover(log *slog.Logger) cluster.Discover {
	f := &discover.Finder{Metadata: b.metadata(log)}
	return f.Find
}

// metadata is this machine, with the metadata services that its firewall allows.
func (b baked) metadata(log *slog.Logger) *cloud.Machine {
	return &cloud.Machine{Root: "/", MetadataEgress: b.metadataEgress, Log: log}
}

// thisNode reads the parameters from the host's baseline. If that fails, the gate keeps the server down anyway; the agent logs it and
// serves on the default port, so that the reason can be read from outside.
func thisNode(log *slog.Logger) baked {
	own := baked{server: server.Products[0], apiPort: agent.DefaultAPIPort, agentPort: agent.DefaultPort}
	profile, err := bakedProfile()
	if err == nil {
		own.apiPort = cmp.Or(profile.Parameters["api_port"], own.apiPort)
		own.agentPort = cmp.Or(profile.Parameters["agent_port"], own.agentPort)
		own.serverDigest = profile.Parameters["server_sha256"] != ""
		var product server.Product
		if product, err = server.Find(profile.Server); err == nil {
			own.server = product
		}
		parameters, parametersErr := render.BakedFrom(profile.Parameters)
		err = errors.Join(err, parametersErr)
		own.metadataEgress, own.shipsLogs = parameters.MetadataEgress, parameters.LogShipping
	}
	if err != nil {
		log.Error("cannot read parameters from the baseline: using defaults", "error", err)
	}
	return own
}

// bakedProfile reads the baseline only once, because an operation makes a new joiner for each look at the server.
var bakedProfile = sync.OnceValues(func() (control.Profile, error) {
	h, err := host.Tree("/")
	if err != nil {
		return control.Profile{}, err
	}
	defer h.Close()
	b, _, err := loadBaseline(h, "")
	if err != nil {
		return control.Profile{}, err
	}
	return b.Profile, nil
})

// verifier returns a function that fails unless the live host passes a stage. Its runs share their digests, so that a
// caller who tries again does not read the server's program again.
func verifier() func(context.Context, control.Stage) error {
	options := host.LiveOptions{Digests: &host.Digests{}}
	return func(ctx context.Context, stage control.Stage) error {
		h, err := host.Live(options)
		if err != nil {
			return err
		}
		defer h.Close()
		d, err := runChecks(ctx, stage, h, patiently())
		if err != nil {
			return err
		}
		return agent.RequirePass(d)
	}
}

// patiently are the options of a command that ends after its verification. It waits for the digest of a large program,
// which it would otherwise begin again each time, and for a search for secrets on a slow disk, and says so.
func patiently() check.Options {
	progress := func() int64 { return host.BytesHashed() + host.FilesSearched() }
	return check.Options{Progress: progress, Slow: func(id string) {
		if files := host.FilesSearched(); files > 0 {
			fmt.Fprintf(os.Stderr, "%s: still running, %d files searched so far\n", id, files)
			return
		}
		fmt.Fprintf(os.Stderr, "%s: still computing digests, %d MiB so far\n", id, host.BytesHashed()>>20)
	}}
}

func runChecks(ctx context.Context, stage control.Stage, h host.Host, options check.Options) (*report.Document, error) {
	b, digest, err := loadBaseline(h, "")
	if err != nil {
		return nil, err
	}
	return report.New(check.Run(ctx, b, digest, h, stage, options), programVersion), nil
}

// revision is the commit that the binary was built from; empty if the build did not record it.
func revision() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return ""
	}
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" {
			return s.Value
		}
	}
	return ""
}
