package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"time"

	"github.com/coreos/go-systemd/v22/activation"
	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent"
	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/change"
	"github.com/strongroom/strongroom/internal/agent/operator/nodestatus"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/node/firewall"
)

// changeCommands are the hidden commands of the units that change a node.
func changeCommands() []*cobra.Command {
	control := workerCommand("control", func(_ context.Context, log *slog.Logger) worker.Handlers {
		n := nodeToChange(log)
		handlers := n.Handlers()
		handlers[operator.SetClock] = change.SetClock(systemClock(), n.Units.Run)
		maps.Copy(handlers, nodeOfHolders(n).Handlers())
		return handlers
	})
	return []*cobra.Command{
		control, stageCommand(), archiveCommand(), rememberCommand(), selfUnsealCommand(),
		bindingWorkerCommand(), rebindCommand(), raftCommand(), returnCommand(), sealHoldCommand(),
	}
}

func nodeToChange(log *slog.Logger) *change.Node {
	return &change.Node{
		Root: "/", Server: thisNode(log).server, Units: &agent.Systemd{}, Limits: change.DefaultLimits,
		Firewall: firewall.Nftables{}, AgentPort: thisNode(log).agentPort,
		Data: func(ctx context.Context, q raftdata.Request) (raftdata.State, error) {
			return raftdata.Call(ctx, raftdata.Socket, q)
		},
		Joiner: func() (*cluster.Joiner, error) {
			joiner, _, err := newJoiner(func(cluster.Status) {})
			return joiner, err
		},
	}
}

func raftCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "raft-data DIRECTORY",
		Short:  "Do one step of an operation on the Raft data (hostcheck-raft@.service)",
		Args:   cobra.ExactArgs(1),
		Hidden: true,
		RunE: func(_ *cobra.Command, args []string) error {
			files := activation.Files(true)
			if len(files) != 1 {
				return &exit{exitUsage, errors.New("got no connection from systemd: start hostcheck-raft.socket instead")}
			}
			if err := raftdata.Serve(files[0], raftdata.Directory{Path: args[0], Now: time.Now}.Do); err != nil {
				return &exit{exitFail, err}
			}
			return nil
		},
	}
}

func watchRecoveries(ctx context.Context, log *slog.Logger) {
	members := func() []string { return nodestatus.MemberHosts("/") }
	(&change.RecoveryWatch{Node: nodeToChange(log), Members: members, Log: log}).Run(ctx)
}

// returnTime is below the unit's TimeoutStartSec=.
const returnTime = 30 * time.Second

func returnCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "return",
		Short:  "Close the gate if the cluster was recovered without this member (hostcheck-return.service)",
		Args:   cobra.NoArgs,
		Hidden: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, cancel := context.WithTimeout(cmd.Context(), returnTime)
			defer cancel()
			log := slog.New(hints.NewTextHandler(cmd.ErrOrStderr(), nil))
			n := nodeToChange(log)
			n.Buckets = recoveriesInBuckets(log)
			held, err := n.HoldIfLeftOut(ctx)
			if err != nil { // a doubt must not keep a member down
				log.Warn("cannot apply the record of recoveries before the server starts", "error", err)
			}
			if held {
				fmt.Println("the cluster has gone on without this node, so its server stays down: run imagebuild node recover")
			}
			return nil
		},
	}
}

// sealHoldCommand leaves the gate open. /livez would fail otherwise, and a cloud could destroy the machines of a sealed cluster.
func sealHoldCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "seal-hold",
		Short:  "Fail if a start would lift a deliberate seal (ExecCondition= of the server)",
		Args:   cobra.NoArgs,
		Hidden: true,
		RunE: func(*cobra.Command, []string) error {
			if !nodestatus.IsHeldDown("/", worker.NodeIDAt("/")) {
				return nil
			}
			return &exit{exitFail, hints.With(errors.New("the server stays down, because it was sealed on purpose"),
				"an admin lifts the seal with imagebuild node restart: see imagebuild help deliberate-seal")}
		},
	}
}
