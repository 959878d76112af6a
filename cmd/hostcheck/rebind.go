package main

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator/rebind"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/selfunseal"
)

func bindingWorkerCommand() *cobra.Command {
	return workerCommand("binding", func(_ context.Context, log *slog.Logger) worker.Handlers {
		return nodeToRebind(log).Handlers()
	})
}

func rebindCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "rebind",
		Short:  "Finish or end an announced change of the firmware (hostcheck-rebind.service)",
		Args:   cobra.NoArgs,
		Hidden: true,
		RunE: func(c *cobra.Command, _ []string) error {
			log := slog.New(hints.NewTextHandler(c.ErrOrStderr(), nil))
			if err := nodeToRebind(log).Settle(c.Context()); err != nil {
				return &exit{exitFail, err}
			}
			return nil
		},
	}
}

func nodeToRebind(log *slog.Logger) rebind.Node {
	product := thisNode(log).server
	shares := selfunseal.OnNode(product)
	return rebind.Node{
		Root: "/", Server: product, Enroll: rebind.Enroll, IsMounted: rebind.IsMounted, Now: time.Now,
		RebindShares: shares.Rebind, DropInterimShares: shares.DropInterim,
		Say: func(format string, args ...any) { log.Info(fmt.Sprintf(format, args...)) },
	}
}
