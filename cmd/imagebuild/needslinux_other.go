//go:build !linux

package main

import (
	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

func newProveCommand() *cobra.Command {
	return needsLinux("prove", "Boot a baked image and show what the node reports")
}

func newLabCommand() *cobra.Command {
	return needsLinux("lab", "Inject faults into a cluster on this computer, and practise emergencies")
}

func labPlatforms() []clusterdir.Platform { return nil }

func newLockCommand() *cobra.Command {
	return needsLinux("lock", "Compare a lock file with the package archive, and update it")
}

// needsLinux is a command that only says what it needs, whatever its arguments.
func needsLinux(name, short string) *cobra.Command {
	return &cobra.Command{
		Use:                name,
		Short:              short + " (needs Linux)",
		DisableFlagParsing: true,
		RunE:               func(c *cobra.Command, _ []string) error { return hints.NeedsLinux(c.CommandPath()) },
	}
}
