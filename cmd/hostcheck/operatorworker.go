package main

import (
	"context"
	"fmt"
	"log/slog"
	"net"

	"github.com/coreos/go-systemd/v22/activation"
	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/hints"
)

// workerCommand is the hidden command "operator-NAME", which hostcheck-operator-NAME@.service runs for one connection.
func workerCommand(name string, handlers func(context.Context, *slog.Logger) worker.Handlers) *cobra.Command {
	unit := operator.Unit(name)
	return &cobra.Command{
		Use:    "operator-" + name,
		Short:  "Execute requests of the operator's API (" + unit + "@.service)",
		Args:   cobra.NoArgs,
		Hidden: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			delayFirstCollection()
			files := activation.Files(true)
			if len(files) != 1 {
				return &exit{exitUsage, fmt.Errorf("got no connection from systemd: start %s.socket instead", unit)}
			}
			conn, err := net.FileConn(files[0])
			files[0].Close()
			if err != nil {
				return &exit{exitFail, fmt.Errorf("cannot use the connection from systemd: %w", err)}
			}
			ctx, log := cmd.Context(), slog.New(hints.NewTextHandler(cmd.ErrOrStderr(), nil))
			worker.Worker{Name: name, Handlers: handlers(ctx, log), Node: worker.ThisNode, Log: log}.Serve(ctx, conn)
			return nil
		},
	}
}
