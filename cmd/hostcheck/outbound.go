package main

import (
	"log/slog"
	"os"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/outbound"
)

func outboundCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "outbound",
		Short:  "Open the firewall for the names that node.hcl allows",
		Hidden: true,
		Args:   cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			resolver := outbound.Resolver{Root: "/", Log: slog.New(hints.NewTextHandler(os.Stderr, nil))}
			if err := resolver.Run(cmd.Context()); err != nil {
				return &exit{exitFail, err}
			}
			return nil
		},
	}
}
