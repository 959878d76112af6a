package main

import (
	"context"
	"log/slog"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator/nodestatus"
	"github.com/strongroom/strongroom/internal/agent/operator/shareapi"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/selfunseal"
	"github.com/strongroom/strongroom/internal/vault"
)

func rememberCommand() *cobra.Command {
	return workerCommand("remember", func(_ context.Context, log *slog.Logger) worker.Handlers {
		return shareapi.Remembering(thisNode(log).keeper(log))
	})
}

func (b baked) keeper(log *slog.Logger) *selfunseal.ShareStore {
	k := selfunseal.OnNode(b.server)
	k.Log = log
	return k
}

func selfUnsealCommand() *cobra.Command {
	return &cobra.Command{
		Use:       "self-unseal start|watch",
		Short:     "Unseal the server with the shares that the TPM remembers, or keep testing them (hostcheck-unseal@.service)",
		Args:      cobra.MatchAll(cobra.ExactArgs(1), cobra.OnlyValidArgs),
		ValidArgs: []string{"start", "watch"},
		Hidden:    true,
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx := cmd.Context()
			log := slog.New(hints.NewTextHandler(cmd.ErrOrStderr(), nil))
			own := thisNode(log)
			connect := func() (*vault.Client, error) { return nodestatus.LocalServer("/", own.serverAddr()) }
			if args[0] == "watch" {
				watcher := selfunseal.Watcher{ShareStore: own.keeper(log), Connect: connect}
				watcher.Run(ctx)
				return nil
			}
			err := own.keeper(log).Unseal(ctx, connect)
			if err != nil && ctx.Err() == nil { // A failed unit would still be reported after the holders have unsealed.
				log.Warn("the node does not unseal itself", "reason", err)
			}
			return nil
		},
	}
}
