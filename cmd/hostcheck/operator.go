package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/listener"
	"github.com/strongroom/strongroom/internal/agent/operator/nodestatus"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/outbound"
	"github.com/strongroom/strongroom/internal/vault/sealhealth"
)

func operatorCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "operator",
		Short: "Serve the operator's API, if node.hcl turns it on",
		Long: `operator serves the API that "imagebuild node" uses. systemd runs it as hostcheck-operator.service, without
privileges, for as long as node.hcl contains an operator block. It identifies each client by its certificate, records
the request in the journal, and passes it to the unit that executes the operation.

"imagebuild help operator-api" describes the API.`,
		Example: `  hostcheck operator                 # what hostcheck-operator.service runs
  journalctl -u hostcheck-operator   # all requests`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := serveOperator(cmd.Context()); err != nil {
				return &exit{exitFail, err}
			}
			return nil
		},
	}
}

func serveOperator(ctx context.Context) error {
	log := slog.New(hints.NewTextHandler(os.Stderr, nil))
	l, err := listener.New(listener.Options{Directory: node.OperatorDirectory, Socket: operator.Socket,
		Node: worker.ThisNode, Counters: operator.CountersPath, Now: time.Now, Log: log})
	if errors.Is(err, listener.ErrOff) {
		// This is no failure, because systemd would then restart the service for ever.
		log.Info(hints.Text(hints.Render(err), "add an operator block to node.hcl"))
		return nil
	} else if err != nil {
		return err
	}
	socket, err := net.Listen("tcp", fmt.Sprintf(":%d", l.Port()))
	if err != nil {
		return err
	}
	return l.Serve(ctx, socket)
}

func statusWorkerCommand() *cobra.Command {
	return workerCommand("status", func(_ context.Context, log *slog.Logger) worker.Handlers {
		own := thisNode(log)
		read := func(ctx context.Context, call *worker.Call, _ struct{}) (operator.NodeStatus, error) {
			reader := nodestatus.Reader{Root: "/", Server: own.server, ServerAddr: own.serverAddr(), Version: programVersion}
			live, err := host.Live(host.LiveOptions{})
			if err != nil {
				reader.Units = func(context.Context) ([]host.UnitStatus, error) { return nil, err }
			} else {
				defer live.Close()
				reader.Units = live.Units
				reader.Unit = live.Unit
			}
			return reader.Handle(ctx, call, struct{}{})
		}
		return worker.Handlers{operator.Status: worker.Handle(read)}
	})
}

// informOperators has the agent export the metrics of the operator's API, and tell the status what only it knows.
func informOperators(ctx context.Context, e *telemetry.Exporter, own baked, token *cluster.Session, api *host.API, log *slog.Logger) {
	e.ExportOperator(operator.CountersPath)
	addr := own.serverAddr()
	e.ExportServerState(func() telemetry.ServerState { return nodestatus.ServerState(ctx, "/", addr) })
	keys := nodestatus.NewKeyWatch("/", addr, own.server.Database(), requiredKeys, log)
	e.ExportTear(keys.Last)
	e.ExportRecovery(func() map[string]time.Time { return nodestatus.RecoveryEvidence("/", keys.Required()) })
	go keys.Run(ctx)
	seal := &nodestatus.SealChecker{Root: "/", ServerAddr: addr, Token: token.Reveal, Unchanged: token.Unchanged, Log: log}
	e.ExportSeal(func() *sealhealth.State { return sealhealth.Last("/") })
	go seal.Run(ctx)
	hold := nodestatus.NewSealWatch("/", addr, own.server.Database(), log)
	go hold.Run(ctx)
	blocked := func(ctx context.Context) ([]node.BlockedConnection, error) {
		return outbound.Blocked(ctx, "/", own.server.Account)
	}
	go (&nodestatus.Collector{
		Root: "/", ServerAddr: addr, Exporter: e, Token: token.Reveal, Keys: keys, Seal: seal, Clock: systemClock(), Blocked: blocked, Log: log,
		Refused: token.RenewSoon, Unchanged: token.Unchanged, Hold: hold, RootTokens: api.RootTokens,
	}).Run(ctx)
}
