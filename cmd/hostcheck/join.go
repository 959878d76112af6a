package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/node"
)

func joinCommand() *cobra.Command {
	var limit time.Duration
	cmd := &cobra.Command{
		Use:   "join",
		Short: "Join this node to its cluster",
		Long: `join adds this node to its cluster. It verifies the host, waits for the local server, finds the cluster's active node
and checks it, tells the server to join, and waits until the cluster lists this node. It prints each step. You can
interrupt it and run it again.

You rarely need this command, because the agent joins by itself if node.hcl contains a join block.

The exit code is 3 if this host does not pass verification, and 4 if the node could not join. "imagebuild help messages" explains
every reason for a refusal.`,
		Example: `  hostcheck join
  hostcheck join --timeout 30m`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := confirm(cmd, planJoin); err != nil {
				return err
			}
			ctx, cancel := context.WithTimeout(cmd.Context(), limit)
			defer cancel()
			return join(ctx)
		},
	}
	commandline.Timeout(cmd, &limit, 15*time.Minute, "give up after this `TIME`")
	return commandline.Changes(cmd, commandline.Change{
		What: "the cluster: adds this node as a member",
	})
}

func join(ctx context.Context) error {
	joiner, id, err := newJoiner(printStatus)
	if err != nil {
		return err
	}
	if !cluster.Wanted(id) {
		return &exit{exitJoin, hints.With(errors.New("node.hcl has no join block: this node is a cluster of its own"), "add a join block: see imagebuild help node-config")}
	}
	return joinExit(joiner.Once(ctx), joiner.Status())
}

// joinExit maps the result of a join to its exit code.
func joinExit(err error, last cluster.Status) error {
	var refusal *cluster.Refusal
	switch {
	case err == nil:
		return nil
	case errors.As(err, &refusal) && refusal.Kind == cluster.ByGate:
		return &exit{exitGate, err}
	case errors.Is(err, context.DeadlineExceeded):
		return &exit{exitJoin, fmt.Errorf("timed out; last state: %s %s", last.State, last.Reason)}
	}
	return &exit{exitJoin, err}
}

// newJoiner makes the joiner of this node. It runs the checks itself, where the agent's joiner relies on the gate and the agent's loop.
func newJoiner(report func(cluster.Status)) (*cluster.Joiner, node.Identity, error) {
	log := slog.New(hints.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	id, err := agent.ReadIdentity(node.IdentityPath)
	if err != nil {
		return nil, id, &exit{exitFail, err}
	}
	own := thisNode(log)
	credentials := os.Getenv("CREDENTIALS_DIRECTORY")
	session := agent.NewSession(credentials, node.IdentityPath, log)
	o := agent.JoinOptions(id, own.server, own.serverAddr(), credentials, session, log)
	o.Discover = own.discover(log)
	o.Admit = agent.Admission(id, own.metadata(log))
	o.Report = report
	o.Drain = agent.DrainThrough("https://127.0.0.1:"+own.agentPort, credentials)
	verify := verifier()
	o.CheckBoot = func(ctx context.Context) error { return verify(ctx, control.StageBoot) }
	o.CheckRun = func(ctx context.Context) error { return verify(ctx, control.StageRun) }
	return cluster.New(o), id, nil
}

func printStatus(s cluster.Status) {
	line := string(s.State)
	if s.Leader != "" {
		line += " (leader " + s.Leader + ")"
	}
	if s.Reason != "" {
		line += ": " + s.Reason
	}
	if s.State == cluster.Ready && s.Voter {
		line += ": a voter"
	}
	fmt.Println(line)
}
