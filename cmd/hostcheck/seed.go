package main

import (
	"log/slog"
	"os"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/source"
)

func seedCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "seed",
		Short: "Read node.hcl and credentials from the platform (strongroom-seed.service)",
		Long: `seed reads volumes that are labelled cidata or config-2, and VMware's guestinfo. It copies node.hcl, the network
data and the credentials to /run, for the units that need them. It mounts nothing.`,
		Args:   cobra.NoArgs,
		Hidden: true,
		RunE: func(c *cobra.Command, _ []string) error {
			sources := source.Sources{Root: "/", Log: slog.New(hints.NewTextHandler(os.Stderr, nil))}
			if err := sources.Collect(c.Context()); err != nil {
				return &exit{exitFail, err}
			}
			return nil
		},
	}
}
