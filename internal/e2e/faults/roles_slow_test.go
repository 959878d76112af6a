//go:build slow

package faults

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"github.com/coreos/go-systemd/v22/journal"

	"github.com/strongroom/strongroom/internal/agent"
	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/cloud/lifecycle"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// The test program is started again on a machine, in the role of one of hostcheck's units. These variables tell it what to do.
const (
	roleVariable     = "STRONGROOM_FAULT_ROLE"
	machineVariable  = "STRONGROOM_FAULT_MACHINE"  // the machine's directory
	argumentVariable = "STRONGROOM_FAULT_ARGUMENT" // depends on the role
)

const (
	// nodeDirectory is where a role sees its machine's directory.
	nodeDirectory = "/run/hostcheck"
	localServer   = "https://127.0.0.1:8200"
	noticeFile    = "termination"
	// Lines by which roles report to the test.
	releasedLine = "the machine may end"
	stoppedLine  = "the server is stopped"
	storedLine   = "stored "
	// The agent asks systemd to restart a server that has wrongly taken itself for removed, which happens on a busy machine.
	restartLine = "restarting the server"
)

func play(role string) error {
	if err := syscall.Mount(os.Getenv(machineVariable), nodeDirectory, "", syscall.MS_BIND, ""); err != nil {
		return err
	}
	id, err := agent.ReadIdentity(node.IdentityPath)
	if err != nil {
		return err
	}
	ctx, argument := context.Background(), os.Getenv(argumentVariable)
	log := slog.New(slog.NewTextHandler(os.Stderr, nil))
	session := agent.NewSession("", node.IdentityPath, log)
	options := agent.JoinOptions(id, servertest.Product(), localServer, "", session, log)
	options.StateDir = nodeDirectory
	joiner, say := cluster.New(options), func(line string) { fmt.Println(line) }
	switch role {
	case "agent":
		return runAgent(ctx, id, argument, session, log)
	case "leave":
		did, err := joiner.Leave(ctx)
		say(did)
		return err
	case "retire":
		wait, _ := time.ParseDuration(argument)
		if err := joiner.Retire(ctx, cluster.Retirement{Wait: wait, Done: say}); err != nil {
			return err
		}
		say(releasedLine)
		return nil
	case "drift":
		process, _ := strconv.Atoi(argument)
		return joiner.Withdraw(ctx, say, func(ctx context.Context) error {
			if err := ctx.Err(); err != nil {
				return err
			}
			defer say(stoppedLine)
			return syscall.Kill(process, syscall.SIGKILL)
		})
	case "snapshot":
		skew, _ := time.ParseDuration(argument)
		return takeSnapshot(ctx, id, skew, log)
	}
	return errors.New("unknown role " + role)
}

// runAgent runs the agent of a host that passes, and whose image has this root hash.
func runAgent(ctx context.Context, id node.Identity, root string, session *cluster.Session, log *slog.Logger) error {
	verify := func(_ context.Context, stage control.Stage) (*report.Document, error) {
		return &report.Document{Schema: report.Schema, Stage: stage, Verdict: check.Pass, Started: time.Now().UTC(),
			Host: report.Host{NodeID: id.NodeID, ImageID: "image", ImageVersion: root, RootHash: root}}, nil
	}
	gate, _ := verify(ctx, control.StageBoot)
	gateReport := filepath.Join(nodeDirectory, "report.json")
	if err := telemetry.WriteReport(gateReport, gate); err != nil {
		return err
	}
	return agent.Run(ctx, agent.Options{
		Verify: verify, Server: servertest.Product(), Session: session, Identity: node.IdentityPath, StateDir: nodeDirectory, Units: runningUnits{},
		Cloud:    func(node.Retire) lifecycle.Cloud { return cloud{} },
		Exporter: telemetry.NewExporter(telemetry.Build{}),
		Journal:  telemetry.NewJournal(func(string, journal.Priority, map[string]string) error { return nil }),
		TLS:      agent.DefaultTLS, Listen: ":" + agent.DefaultPort, ReportPath: gateReport, ServerAddr: localServer, Interval: time.Second,
		Notify: func(string) error { return nil }, Log: log,
	})
}

// runningUnits is a systemd whose units all run.
type runningUnits struct{ agent.Units }

func (runningUnits) Stop(_ context.Context, unit string) error {
	return fmt.Errorf("only the test stops %s", unit)
}

func (runningUnits) State(context.Context, string) (agent.Unit, error) {
	return agent.Unit{Load: "loaded", Active: "active"}, nil
}

// cloud announces the termination of the machine when the test has written a file, and then waits for the agent.
type cloud struct{}

func (cloud) Poll(context.Context) (lifecycle.Notice, error) {
	if _, err := os.Stat(filepath.Join(nodeDirectory, noticeFile)); err == nil {
		return lifecycle.Notice{Action: lifecycle.Terminate, Reason: "the group terminates this machine"}, nil
	}
	return lifecycle.Notice{}, nil
}

func (cloud) Extend(context.Context, lifecycle.Notice) error { return nil }

func (cloud) Release(context.Context, lifecycle.Notice) error {
	fmt.Println(releasedLine)
	return nil
}

// takeSnapshot takes a backup by a clock that is wrong by skew. No archive of the test is old enough for its retention.
func takeSnapshot(ctx context.Context, id node.Identity, skew time.Duration, log *slog.Logger) error {
	source, err := agent.SnapshotSource(ctx, id, localServer, "", reference.Reader{}, log)
	if err != nil {
		return err
	}
	taker := snapshot.Taker{Options: snapshot.Options{
		Source: source, Sinks: []snapshot.Sink{moodySink{snapshot.File{Directory: bucket}}}, Recipients: id.Snapshot.Recipients, Every: time.Hour,
		Retention: snapshot.Retention{For: 24 * time.Hour, Least: 1}, ClusterName: id.ClusterName, NodeID: id.NodeID, Server: servertest.Product().ID,
		Now: func() time.Time { return time.Now().Add(skew) }, Log: log,
	}}
	result, err := taker.Run(ctx, true)
	for _, sink := range result.Sinks {
		if sink.Stored {
			fmt.Println(storedLine + sink.Archive)
		}
	}
	return err
}

// moodySink is slow, frozen or broken while the file sinkMood says so.
type moodySink struct{ snapshot.Sink }

func (s moodySink) Create(ctx context.Context, name string) (snapshot.Upload, error) {
	upload, err := s.Sink.Create(ctx, name)
	return moodyUpload{upload}, err
}

type moodyUpload struct{ snapshot.Upload }

func (u moodyUpload) Write(p []byte) (int, error) {
	for {
		switch mood, _ := os.ReadFile(sinkMood); string(mood) {
		case "frozen":
			time.Sleep(100 * time.Millisecond)
			continue
		case "broken":
			return 0, errors.New("the sink is broken")
		case "slow":
			time.Sleep(time.Second)
		}
		return u.Upload.Write(p)
	}
}
