package main

import (
	"context"
	"log/slog"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/slot"
)

func slotCommand() *cobra.Command {
	var node slot.Node
	cmd := &cobra.Command{Use: "slot", Short: "Conduct the trial of an upgrade", Hidden: true}
	add := func(name, short string, run func(context.Context, *slog.Logger) error) {
		cmd.AddCommand(&cobra.Command{
			Use:    name,
			Short:  short + " (hostcheck-slot-" + name + ".service)",
			Args:   cobra.NoArgs,
			Hidden: true,
			RunE: func(c *cobra.Command, _ []string) error {
				if err := run(c.Context(), slog.New(hints.NewTextHandler(c.ErrOrStderr(), nil))); err != nil {
					return &exit{exitFail, err}
				}
				return nil
			},
		})
	}
	add("start", "Record a trial that has failed", func(_ context.Context, log *slog.Logger) error {
		return node.Start(log, time.Now())
	})
	add("accept", "Make this image permanent", func(ctx context.Context, log *slog.Logger) error {
		if err := node.AwaitOperator(ctx, log, operatorRequests); err != nil {
			return err
		}
		return node.Accept(log)
	})
	add("give-up", "Record why this trial has failed", func(_ context.Context, log *slog.Logger) error {
		return node.GiveUp(log, node.Reason(telemetry.ReportPath))
	})
	return cmd
}

// operatorRequests returns how often an operator has reached the node in this boot, or 0 if the API does not say.
func operatorRequests() uint64 {
	counters, err := operator.ReadCounters(operator.CountersPath)
	if err != nil || counters == nil {
		return 0
	}
	return counters.Reached
}
