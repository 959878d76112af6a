package main

import (
	"log/slog"
	"os"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/keystore"
	"github.com/strongroom/strongroom/internal/node/source"
)

func secretsKeyCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "secrets-key",
		Short:  "Provide the key of the node's secrets (strongroom-secrets@.service)",
		Args:   cobra.NoArgs,
		Hidden: true,
		RunE: func(*cobra.Command, []string) error {
			store := keystore.Store{Root: "/"}
			if err := store.ProvideKey(); err != nil {
				return &exit{exitFail, err}
			}
			return nil
		},
	}
}

func seedMoveCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "seed-move",
		Short:  "Move the seed's secrets to the encrypted store (strongroom-seed-move.service)",
		Args:   cobra.NoArgs,
		Hidden: true,
		RunE: func(c *cobra.Command, _ []string) error {
			sources := source.Sources{Root: "/", Log: slog.New(hints.NewTextHandler(os.Stderr, nil))}
			if err := sources.MoveSecrets(c.Context()); err != nil {
				return &exit{exitFail, err}
			}
			return nil
		},
	}
}
