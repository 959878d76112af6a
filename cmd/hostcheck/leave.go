package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent"
	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/node"
)

func leaveCommand() *cobra.Command {
	var retire, risk, atShutdown bool
	var timeout time.Duration
	cmd := &cobra.Command{
		Use:   "leave",
		Short: "Step down before a shutdown, or remove this node from its cluster",
		Long: `leave makes the active node step down, and waits until another node is active. On a standby it does
nothing. systemd runs it at every shutdown, as hostcheck-leave.service; the node stays a member of its
cluster and comes back after a reboot. If a load balancer probes the node, a shutdown waits up to 12 seconds
for it to notice.

leave --retire removes the node for good. It waits until the cluster can lose a voter and no other node is
being removed, steps down, drains the node, removes the Raft peer, and marks the data partition, so that this
node never joins a cluster again.

With a retire "shutdown" block in node.hcl, a power-off (not a reboot) removes the node like --retire, if the
cluster can lose it right away. This does not apply to a node that watches the notices of a cloud.

"imagebuild help retirement" documents this, and "imagebuild help retire-block" how cloud lifecycle notices trigger it.`,
		Example: `  hostcheck leave                  # step down, as every shutdown does
  hostcheck leave --retire         # remove this node from its cluster for good`,
		Args: cobra.NoArgs,
		PreRunE: func(*cobra.Command, []string) error {
			if risk && !retire {
				return &exit{exitUsage, errors.New("--risk-quorum requires --retire")}
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, _ []string) error {
			steps := func(p *commandline.Plan, id node.Identity) { planLeave(p, id, retire, risk) }
			if err := confirm(cmd, steps); err != nil {
				return err
			}
			ctx := cmd.Context()
			if atShutdown {
				ctx = awaitStop(ctx)
			}
			return leave(ctx, retire, cluster.Retirement{Wait: timeout, RiskQuorum: risk})
		},
	}
	cmd.Flags().BoolVar(&retire, "retire", false, "remove this node from its cluster for good")
	commandline.Timeout(cmd, &timeout, 5*time.Minute,
		"with --retire: wait this `TIME` until the cluster can lose this node; 0 does not wait")
	cmd.Flags().BoolVar(&risk, "risk-quorum", false, "with --retire: remove this node even if the cluster may lose its quorum and go down")
	cmd.Flags().BoolVar(&atShutdown, "at-shutdown", false, "wait for the signal of a shutdown first (hostcheck-leave.service)")
	_ = cmd.Flags().MarkHidden("at-shutdown") // The flag exists.
	return commandline.Changes(cmd, commandline.Change{
		What:      "the cluster: has this node step down, or removes it for good",
		RunByUnit: true,
		AsksWith:  "retire",
	})
}

// leaveTime bounds everything but --timeout, and is below the unit's TimeoutStopSec=.
const leaveTime = 40 * time.Second

func leave(ctx context.Context, retire bool, how cluster.Retirement) error {
	limit := leaveTime
	if retire {
		limit += how.Wait
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	joiner, id, err := newJoiner(func(cluster.Status) {})
	if err != nil {
		return err
	}
	how.Done = func(did string) { fmt.Println(did) }
	how.Waiting = func(why error) { fmt.Println("waiting: " + hints.Render(why)) }
	if retire {
		if err := joiner.Retire(ctx, how); err != nil {
			return &exit{exitFail, err}
		}
		return nil
	}
	inUseUntil, shutsDown := inUseAtShutdown(ctx)
	if shutsDown {
		joiner.Drain = func(context.Context, string) (quorum.DrainStatus, error) {
			return quorum.DrainStatus{Draining: true, Seconds: max(time.Until(inUseUntil), 0).Seconds()}, nil
		}
		defer awaitBalancers(ctx, inUseUntil)
	}
	if id.Retires(node.RetireShutdown) && retiredAtShutdown(ctx, joiner, how) {
		return nil
	}
	did, err := joiner.Leave(ctx)
	if err != nil {
		return &exit{exitFail, err}
	}
	fmt.Println(did)
	return nil
}

// inUseAtShutdown returns until when a load balancer may use this node. A shutdown needs no drain, because it stops the
// agent, and with it the health check.
func inUseAtShutdown(ctx context.Context) (until time.Time, shutsDown bool) {
	manager := &agent.Systemd{}
	defer manager.Close()
	shutsDown, err := manager.ShutsDown(ctx)
	if err != nil || !shutsDown {
		return time.Time{}, false
	}
	return manager.InUseAtShutdown(ctx, ownUnit, telemetry.ReportPath), true
}

// awaitBalancers keeps the server running while a load balancer may still send it new connections.
func awaitBalancers(ctx context.Context, until time.Time) {
	remaining := time.Until(until)
	if remaining <= 0 {
		return
	}
	fmt.Printf("waiting %s for the load balancer to notice\n", remaining.Round(time.Second))
	_ = wait.Sleep(ctx, remaining) // The shutdown goes on in any case.
}

const (
	// shutdownTime is what a retirement may take of leaveTime. The rest is for learning the outcome of a late removal,
	// and for stepping down if the retirement fails.
	shutdownTime = 28 * time.Second
	// shutdownWait is how long to wait for another node that is being removed.
	shutdownWait = 12 * time.Second
)

// retiredAtShutdown removes the node if the machine is being powered off. Otherwise it reports false, and the node has to step down.
func retiredAtShutdown(ctx context.Context, joiner *cluster.Joiner, how cluster.Retirement) bool {
	ctx, cancel := context.WithTimeout(ctx, shutdownTime)
	defer cancel()
	manager := &agent.Systemd{}
	defer manager.Close()
	off, err := manager.SwitchedOff(ctx)
	if err == nil && !off {
		return false
	}
	if err == nil {
		how.Wait = shutdownWait
		err = joiner.Retire(ctx, how)
	}
	switch {
	case errors.Is(err, cluster.ErrRemovalUnconfirmed):
		fmt.Println(hints.Line(err) + "; vault operator raft list-peers shows whether it is still a member")
	case err != nil:
		fmt.Println("this node stays a member: " + hints.Render(err))
	}
	return err == nil
}
