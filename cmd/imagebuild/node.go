package main

import (
	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
)

func newNodeCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "node",
		Short: "Check node.hcl, and operate nodes that have no shell",
		Long: `node checks a node.hcl before it is deployed, and operates running nodes through their operator API.

The operator API is off unless node.hcl contains an operator block. It works while the gate is closed and while the
server is down. "imagebuild help operator-access" describes how to set it up. A directory of "imagebuild init" has
all that is needed: name it as DIR, or run the commands inside it.`,
		Args: noArguments,
		RunE: func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	commandline.Group(c, "Prepare",
		newNodeCheckCommand(), newNodeSeedCommand(), newNodeContextCommand())
	commandline.Group(c, "Examine nodes",
		newNodeStatusCommand(), newNodeLogsCommand(), newNodeProbeCommand(), newNodeSupportCommand())
	commandline.Group(c, "Change nodes", changeCommands()...)
	return c
}
